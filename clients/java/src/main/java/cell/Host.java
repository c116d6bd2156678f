package cell;

import cell.Step.Op;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * Transactions, locks, validation, topics, jobs and telemetry; see cell-hosted(7). These methods
 * follow their thread's handler, transaction, lock and span. They throw {@link CellException}.
 */
public final class Host {
  /** Code with a result. */
  public interface Task<T, E extends Exception> {
    /** Runs the code. */
    T call() throws E;
  }

  /** Code without a result. */
  public interface Action<E extends Exception> {
    /** Runs the code. */
    void run() throws E;
  }

  /** A lock of the whole mesh. Each {@code with} method returns a changed copy. */
  public static final class Lock {
    private final Op op;
    private final String name;
    private final long leaseSeconds;
    private final boolean waits;

    private Lock(Op op, String name, long leaseSeconds, boolean waits) {
      this.op = op;
      this.name = name;
      this.leaseSeconds = leaseSeconds;
      this.waits = waits;
    }

    /** Sets the lease, which is rounded up to seconds. */
    public Lock withLease(Duration lease) {
      return new Lock(op, name, lease.plusNanos(999_999_999).toSeconds(), waits);
    }

    /** Makes a mutex fail with ALREADY_EXISTS if another holds it. */
    public Lock withoutWaiting() {
      return new Lock(op, name, leaseSeconds, false);
    }

    /** Runs the task under the lock, which fences the tables that it uses. */
    public <T, E extends Exception> T hold(Task<T, E> task) throws E {
      return Block.around(new Step(op).name(name).number(leaseSeconds).waits(waits), task);
    }

    /** Does the same without a result. */
    public <E extends Exception> void hold(Action<E> action) throws E {
      hold(taskOf(action));
    }
  }

  private static final int SAMPLED = 1;
  private static final Pattern METRIC = Pattern.compile("[a-zA-Z_:][\\w:]{0,127}");

  private Host() {}

  /** Runs a SELECT with the parameters $1, $2 and so on. Each field gets the column of its name. */
  public static <M extends Message> List<M> query(M example, String sql, Object... parameters) {
    HostTable.declare();
    return new Step(Op.QUERY).type(example).text(sql).values(parameters).run().parse(example);
  }

  /** Runs an UPDATE, DELETE or INSERT, and returns the number of its rows. See db-exec(7). */
  public static long exec(String sql, Object... parameters) {
    HostTable.declare();
    return new Step(Op.EXEC).text(sql).values(parameters).run().number();
  }

  /** Runs such a statement with RETURNING. Each field gets the column of its name. */
  public static <M extends Message> List<M> execReturning(
      M example, String sql, Object... parameters) {
    HostTable.declare();
    return new Step(Op.EXEC).type(example).text(sql).values(parameters).run().parse(example);
  }

  /**
   * Runs the task as one transaction, and again if that loses a race. If the handler has used its
   * stream meanwhile, it fails with ABORTED instead.
   */
  public static <T, E extends Exception> T atomic(Task<T, E> task) throws E {
    AtomicLong streamed = Scope.current().streamed();
    AtomicLong atFirstRun = new AtomicLong(-1);
    return Block.around(
        new Step(Op.ATOMIC),
        () -> {
          long now = streamed == null ? 0 : streamed.get();
          if (!atFirstRun.compareAndSet(-1, now) && atFirstRun.get() != now) {
            throw new CellException(
                Status.ABORTED,
                "the transaction lost a race, and cannot run again: it used a stream");
          }
          T result = task.call();
          Scope.current().throwIfCancelled();
          return result;
        });
  }

  /** Does the same without a result. */
  public static <E extends Exception> void atomic(Action<E> action) throws E {
    atomic(taskOf(action));
  }

  /** Returns the lock with this name. */
  public static Lock mutex(String name) {
    return new Lock(Op.MUTEX, name, 0, true);
  }

  /** Returns the lock of the leading instance. Others fail with FAILED_PRECONDITION. */
  public static Lock leader() {
    return new Lock(Op.LEADER, "", 0, true);
  }

  /** Returns the innermost lock's token, or 0. It is larger than that of every earlier holder. */
  public static long fencingToken() {
    Block block = Scope.current().block();
    return block == null ? 0 : block.token;
  }

  /** Fails with ABORTED if a lock of this thread may be lost. */
  public static void checkLocks() {
    new Step(Op.HELD).run();
  }

  /** Returns a task for another thread, with this one's handler, transaction, lock and span. */
  public static <T> Callable<T> carry(Callable<T> task) {
    Scope scope = Scope.current();
    return () -> scope.run(task::call);
  }

  /** Cleans up: runs the action without the deadline, the cancellation and an earlier interrupt. */
  public static <E extends Exception> void shield(Action<E> action) throws E {
    boolean wasInterrupted = Thread.interrupted();
    try {
      Scope.current().shielded().run(taskOf(action));
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Fails with INVALID_ARGUMENT if a message breaks its (cell.validate.rules). */
  public static void validate(Message message) {
    new Step(Op.VALIDATE).type(message).body(message.toByteString()).runAlone();
  }

  /** Adds a message to a topic. In a transaction, it commits with the rows. */
  public static void publish(String topic, String key, Message message) {
    HostTable.declare(); // The tables decide where the outbox is.
    Step step = new Step(Op.PUBLISH).name(topic).text(key).values(Scope.current().user());
    step.type(message).body(message.toByteString()).run();
  }

  /** Runs a task of this cell. In a transaction, it commits with the rows. */
  public static void startJob(String name, Message request) {
    startJob(name, request, "", Duration.ZERO);
  }

  /** Does the same after a delay. The run's id may be empty. */
  public static void startJob(String name, Message request, String runId, Duration delay) {
    HostTable.declare();
    Step step = new Step(Op.START_JOB).name(name).text(runId).body(request.toByteString());
    step.number(TimeUnit.MICROSECONDS.convert(delay)).run();
  }

  /** Sends a Message of mail.proto. In a transaction, it commits with the rows. */
  public static void sendMail(Message message) {
    HostTable.declare();
    new Step(Op.SEND_MAIL).type(message).body(message.toByteString()).run();
  }

  /** Records the task as a span. It is the parent of the calls inside. */
  public static <T, E extends Exception> T span(String name, Task<T, E> task) throws E {
    Trace outer = Scope.current().trace();
    Trace own =
        outer == null
            ? new Trace(randomId() + randomId(), randomId(), SAMPLED)
            : new Trace(outer.traceId(), randomId(), outer.flags());
    Step step = new Step(Op.SPAN).name(name).values(Instant.now());
    step.body(ByteString.copyFrom(HexFormat.of().parseHex(outer == null ? "" : outer.spanId())));
    Scope inside = Scope.current().with(own);
    long began = Clock.now();
    try {
      return inside.run(task);
    } catch (Throwable thrown) {
      step.status(Block.statusOf(thrown));
      throw thrown;
    } finally {
      if ((own.flags() & SAMPLED) != 0) {
        inside.shielded().run(taskOf(step.number(Clock.now() - began)::post));
      }
    }
  }

  /** Does the same without a result. */
  public static <E extends Exception> void span(String name, Action<E> action) throws E {
    span(name, taskOf(action));
  }

  /** Adds to a counter. */
  public static void count(String name, double amount, Map<String, String> labels) {
    sample(Op.ADD, name, amount, labels);
  }

  /** Adds a duration to a histogram. */
  public static void observe(String name, Duration duration, Map<String, String> labels) {
    sample(Op.OBSERVE, name, duration.toNanos() / 1e9, labels);
  }

  private static void sample(Op op, String name, double value, Map<String, String> labels) {
    if (!METRIC.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a metric's name, such as orders_total");
    }
    StringBuilder lines = new StringBuilder(name);
    new TreeMap<>(labels)
        .forEach(
            (label, text) -> lines.append('\n').append((label + ":" + text).replace('\n', ' ')));
    shield(new Step(op).name(lines.toString()).values(value)::post);
  }

  private static String randomId() {
    return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  private static <E extends Exception> Task<Void, E> taskOf(Action<E> action) {
    return () -> {
      action.run();
      return null;
    };
  }
}
