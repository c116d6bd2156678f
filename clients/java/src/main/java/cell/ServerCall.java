package cell;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The server's end of a call. Cancelling it cancels the handler's own calls, so the server's lock
 * comes before a client's lock. Code under a client's lock never takes the server's.
 */
final class ServerCall extends Exchange implements Call {
  static final ThreadLocal<ServerCall> CURRENT = new ThreadLocal<>();

  /** How many messages the handler has received from its stream or sent to it. */
  final AtomicLong streamed = new AtomicLong();

  int requestSize;

  private final ServerConnection connection;
  private final Service.Invoker invoker;
  private final boolean oneWay;
  private final Set<ClientCall> children = ConcurrentHashMap.newKeySet();
  private final List<Runnable> cancelActions = new ArrayList<>();
  private Body request;
  private List<Entry> values = List.of();
  private List<Entry> trailers = List.of();

  /** Null while there are none. */
  private List<Runnable> drainActions;

  /** Null once they have left. */
  private List<Entry> headers = List.of();

  /** Null until the whole request has arrived. */
  private byte[] metadata;

  ServerCall(ServerConnection connection, Service.Route route, Frame first) {
    // A timeout that looks negative is an unsigned one of 292 years or more.
    super(
        connection.lock,
        route.method(),
        first.timeoutNanos() > 0 ? Clock.after(first.timeoutNanos()) : Clock.NEVER);
    this.connection = connection;
    this.invoker = route.invoker();
    this.oneWay = first.kind() == Frame.ONE_WAY;
    begin(first.id());
  }

  /** Returns the call whose handler runs on this thread, or null. */
  static ServerCall current() {
    return CURRENT.get();
  }

  @Override
  public Caller caller() {
    return Metadata.find(metadata, Metadata.CALLER)
        .map(Caller::decode)
        .orElseThrow(() -> new CellException(Status.INTERNAL, "cell-host named no caller"));
  }

  @Override
  public Optional<String> principal() {
    return Metadata.find(metadata, Metadata.PRINCIPAL).map(bytes -> new String(bytes, UTF_8));
  }

  @Override
  public Optional<Trace> trace() {
    return Metadata.find(metadata, Metadata.TRACE).map(Trace::decode);
  }

  @Override
  public Optional<ByteString> idempotencyKey() {
    return Metadata.find(metadata, Metadata.IDEMPOTENCY_KEY).map(ByteString::copyFrom);
  }

  @Override
  public List<Entry> values() {
    return values;
  }

  @Override
  public void addHeader(String name, ByteString value) {
    lock.lock();
    try {
      throwIfFailed();
      if (headers == null) {
        throw new IllegalStateException(
            "the headers have left; add them earlier, or add a trailer");
      }
      headers = Entry.append(headers, name, value);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void addTrailer(String name, ByteString value) {
    lock.lock();
    try {
      trailers = Entry.append(trailers, name, value);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Optional<Duration> timeLeft() {
    return deadline == Clock.NEVER
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(Math.max(deadline - Clock.now(), 0)));
  }

  @Override
  public boolean isCancelled() {
    return failure != null;
  }

  @Override
  public void onCancel(Runnable action) {
    Objects.requireNonNull(action, "action");
    lock.lock();
    try {
      if (isCancelled()) {
        Threads.CALLBACKS.execute(action);
      } else {
        cancelActions.add(action);
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean isDraining() {
    return connection.draining;
  }

  @Override
  public void onDrain(Runnable action) {
    Objects.requireNonNull(action, "action");
    lock.lock();
    try {
      drainActions = Objects.requireNonNullElseGet(drainActions, ArrayList::new);
      drainActions.add(action);
      runDrainActions();
    } finally {
      lock.unlock();
    }
  }

  void runDrainActions() {
    if (drainActions != null && isDraining()) {
      drainActions.forEach(Threads.CALLBACKS::execute);
      drainActions = null;
    }
  }

  @Override
  public void sleep(Duration duration) {
    lock.lock();
    try {
      long left = TimeUnit.NANOSECONDS.convert(duration);
      while (left > 0 && !isCancelled()) {
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      onInterrupt(e);
    } finally {
      lock.unlock();
    }
    throwIfFailed();
  }

  byte[] encodedTrace() {
    return Metadata.find(metadata, Metadata.TRACE).orElse(null);
  }

  void adopt(ClientCall child) {
    children.add(child);
    if (isCancelled()) {
      child.abort(failure);
    }
  }

  void disown(ClientCall child) {
    children.remove(child);
  }

  /** Hands over the request's bytes, so that a long call does not keep them. */
  Body takeRequest() {
    Body taken = request;
    request = null;
    return taken;
  }

  void sendItem(byte[] item) {
    lock.lock();
    try {
      while (!done && credit <= 0) {
        await();
      }
      throwIfFailed();
      if (done) {
        throw new IllegalStateException(method + ": the handler has returned");
      }
      sendHeaders();
      spendCredit(item);
      streamed.incrementAndGet();
    } finally {
      lock.unlock();
    }
  }

  /** Runs the handler on this thread, and answers. */
  void run() {
    Status status = Status.INTERNAL;
    byte[] body = Frame.NO_BODY;
    CellException error = null;
    CURRENT.set(this);
    try {
      throwIfFailed();
      byte[] reply = invoker.invoke(this);
      connection.theirs.checkOwnSize(reply.length);
      body = reply;
      status = Status.OK;
    } catch (Throwable thrown) {
      error = errorFor(thrown);
      body = ErrorText.encode(error.description());
      status = error.status();
    } finally {
      CURRENT.set(null);
      onReturned(status, body, error);
    }
  }

  @Override
  void abort(CellException reason) {
    lock.lock();
    try {
      if (done) {
        return;
      }
      failure = reason;
      discardItems();
      answer(reason.status(), ErrorText.encode(reason.description()), reason);
      children.forEach(child -> child.abort(reason));
      cancelActions.forEach(Threads.CALLBACKS::execute);
    } finally {
      lock.unlock();
    }
  }

  @Override
  ServerConnection connection() {
    return connection;
  }

  /** Takes a fragment of the request. Returns whether it was the last. */
  boolean onRequest(Frame frame, ByteBuffer fragment) throws ProtocolException {
    frame.require(metadata == null, "reused call id");
    request = connection.assembler.add(frame, fragment);
    if (request == null) {
      return false;
    }
    metadata = Arrays.copyOf(request.bytes(), request.start());
    byte[] list = Metadata.find(metadata, Metadata.VALUES).orElse(null);
    if (list != null) {
      values = Entry.decode(Frame.wrap(list));
    }
    requestSize = request.size();
    return true;
  }

  /**
   * Takes a frame that follows the request. All callers share the connection, so a frame that does
   * not fit the method ends only its call.
   */
  void onFrame(Frame frame, ByteBuffer body) throws ProtocolException {
    if (frame.kind() == Frame.CANCEL) {
      abort(new CellException(Status.CANCELLED, method + ": cancelled"));
    } else if (!isStream()) {
      abort(new CellException(Status.INVALID_ARGUMENT, method + " has no stream"));
    } else if (frame.kind() == Frame.CREDIT) {
      onCredit(frame);
    } else if (frame.kind() == Frame.ITEM) {
      onItem(frame, body);
    } else {
      onEnd(frame);
    }
  }

  /** The text of an unexpected exception may hold secrets, so only the log gets it. */
  private CellException errorFor(Throwable thrown) {
    boolean wrapped = thrown instanceof CompletionException || thrown instanceof ExecutionException;
    if ((wrapped ? thrown.getCause() : thrown) instanceof CellException error) {
      return error;
    }
    Threads.logUncaught(method.toString(), thrown);
    return new CellException(
        Status.INTERNAL, method + " threw " + thrown.getClass().getName() + "; see the cell's log");
  }

  private void onReturned(Status status, byte[] body, CellException error) {
    lock.lock();
    try {
      connection.onHandlerReturned(this);
      if (!done) {
        answer(status, body, error);
      }
    } finally {
      lock.unlock();
    }
  }

  private void sendHeaders() {
    if (headers != null) {
      sendList(Frame.HEADERS, headers);
    }
    headers = null;
  }

  private void sendList(int part, List<Entry> list) {
    if (!list.isEmpty() && connection.theirs.takesContext()) {
      send(Frame.CONTEXT, part, Entry.encode(list));
    }
  }

  private void answer(Status status, byte[] body, CellException error) {
    done = true;
    if (!oneWay) {
      sendHeaders();
      sendList(Frame.TRAILERS, trailers);
      if (error != null) {
        sendList(Frame.DETAILS, error.detailsAndMarks());
        byte[] text = ErrorText.encode(error.description(), Entry.LIST_MAX);
        if (text.length > body.length && connection.theirs.takesContext()) {
          send(Frame.CONTEXT, Frame.TEXT, text);
        }
      }
      int success = method.kind.serverStreams() ? Frame.END : Frame.REPLY;
      int kind = status == Status.OK ? success : Frame.ERROR;
      connection.outbox.add(Frame.of(kind, method.channel, id, status.code()), body);
    }
    connection.remove(this);
    changed.signalAll();
  }
}
