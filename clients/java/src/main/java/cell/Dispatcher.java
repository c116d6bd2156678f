package cell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.BindException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Gives a client's calls a connection, and repeats them. An open call is in one place: it waits for
 * room, it pauses before a retry, or it is on a connection. One lock guards all of them.
 */
final class Dispatcher {
  private static final int WAITING_MAX = 65536;
  private static final int RETRIES_MAX = 8;
  private static final int SOCKET_PATH_MAX = 106;
  private static final long PAUSE_MIN_NANOS = 100_000_000L;
  private static final long PAUSE_MAX_NANOS = 5_000_000_000L;

  final Lock lock = new ReentrantLock();
  final String name;

  private final Path runDirectory;
  private final Alarm alarm = new Alarm(lock, this::onAlarm);
  private final Set<ClientCall> waiting = new LinkedHashSet<>();
  private final Set<ClientCall> paused = new LinkedHashSet<>();

  /** The current connection, and retired ones that finish their calls. */
  private final Set<ClientConnection> connections = new HashSet<>();

  private ClientConnection current;
  private boolean closed;

  /** Looks for the run directory at each connect if {@code runDirectory} is null. */
  Dispatcher(String name, Path runDirectory) {
    this.name = name;
    this.runDirectory = runDirectory;
  }

  void start(ClientCall call) {
    lock.lock();
    try {
      if (closed) {
        call.finish(closedFailure());
      } else if (waiting.size() >= WAITING_MAX) {
        call.finish(failure(Status.RESOURCE_EXHAUSTED, WAITING_MAX + " calls are waiting", null));
      } else {
        call.followParent();
        call.watchDeadline(alarm);
      }
      if (!call.done) {
        waiting.add(call);
        dispatch();
      }
    } finally {
      lock.unlock();
    }
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      alarm.clear();
      openCalls().forEach(call -> call.abort(closedFailure()));
      connections.forEach(Connection::close);
      connections.clear();
      current = null;
    } finally {
      lock.unlock();
    }
  }

  /** Sends as many waiting calls as the server accepts. Connects first if necessary. */
  void dispatch() {
    if (waiting.isEmpty()) {
      return;
    }
    if (current == null) {
      connect();
      return;
    }
    if (!current.hasRoom()) {
      return;
    }
    do {
      ClientCall call = waiting.iterator().next();
      waiting.remove(call);
      current.start(call);
    } while (!waiting.isEmpty() && current.hasRoom());
    current.flush(current.calls().size() == 1 && waiting.isEmpty());
  }

  /** Repeats a call that is safe to repeat, or fails it if it has no attempts or time left. */
  void retry(ClientCall call, CellException reason) {
    forget(call);
    call.rewind();
    call.retryAt = Clock.after(pauseNanos(call.retries));
    if (call.retries++ == RETRIES_MAX || call.retryAt >= call.deadline) {
      call.finish(reason);
    } else {
      paused.add(call);
      alarm.ringBy(call.retryAt);
    }
  }

  /** Begins no more calls on a connection. Returns the calls that were waiting for it. */
  List<ClientCall> retire(ClientConnection connection) {
    if (connection != current) {
      return List.of();
    }
    current = null;
    return List.copyOf(waiting);
  }

  void forget(ClientCall call) {
    waiting.remove(call);
    paused.remove(call);
  }

  void forget(ClientConnection connection) {
    connections.remove(connection);
  }

  CellException failure(Status status, String text, Throwable cause) {
    return new CellException(status, name + ": " + text, cause);
  }

  /** The first retry does not pause, because a retiring instance already has a successor. */
  private static long pauseNanos(int retries) {
    long longest = Math.min(PAUSE_MIN_NANOS << retries, PAUSE_MAX_NANOS);
    return retries == 0 ? 0 : ThreadLocalRandom.current().nextLong(longest / 2, longest);
  }

  private void connect() {
    try {
      connectIn(runDirectory == null ? RunDirectory.find() : runDirectory);
    } catch (IOException e) {
      CellException reason = failure(Status.UNAVAILABLE, e.getMessage(), e);
      List.copyOf(waiting).forEach(call -> call.finish(reason));
    }
  }

  private void connectIn(Path folder) {
    ClientConnection connection = new ClientConnection(this);
    Path socket = folder.resolve("cells").resolve(name + ".sock");
    if (name.contains("@") || !Files.exists(socket)) {
      socket = folder.resolve("connect.sock");
      connection.outbox.preface((name + "\n").getBytes(UTF_8));
    }
    try {
      connection.open(socket);
      connections.add(connection);
      current = connection;
    } catch (IOException e) {
      onConnectFailed(socket, e);
    }
  }

  /**
   * The JDK hides errno. EACCES is a BindException. A full listen queue is a plain SocketException,
   * as are a missing socket and a path that is too long.
   */
  private void onConnectFailed(Path socket, IOException e) {
    Status status = e instanceof BindException ? Status.PERMISSION_DENIED : Status.UNAVAILABLE;
    CellException reason =
        failure(status, "cannot connect to " + socket + ": " + e.getMessage(), e);
    boolean busy =
        e.getClass() == SocketException.class
            && Files.exists(socket)
            && socket.toString().getBytes(UTF_8).length <= SOCKET_PATH_MAX;
    for (ClientCall call : List.copyOf(waiting)) {
      if (busy) {
        retry(call, reason);
      } else {
        call.finish(reason);
      }
    }
  }

  private void onAlarm() {
    openCalls().forEach(call -> call.watchDeadline(alarm));
    for (ClientCall call : List.copyOf(paused)) {
      if (call.retryAt <= Clock.now()) {
        paused.remove(call);
        waiting.add(call);
      } else {
        alarm.ringBy(call.retryAt);
      }
    }
    dispatch();
  }

  private List<ClientCall> openCalls() {
    List<ClientCall> calls = new ArrayList<>(waiting);
    calls.addAll(paused);
    connections.forEach(connection -> calls.addAll(connection.calls()));
    return calls;
  }

  private CellException closedFailure() {
    return failure(Status.CANCELLED, "the client is closed", null);
  }
}
