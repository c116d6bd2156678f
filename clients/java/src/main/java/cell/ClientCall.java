package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The client's end of a call, through all its attempts. */
final class ClientCall extends Exchange {
  private static final Duration UNARY_TIMEOUT = Duration.ofSeconds(30);

  int retries;
  long retryAt;

  /** Whether a server that may have been running the call was lost. */
  boolean wasLost;

  /** The request of the current attempt. */
  Outbox.Entry request;

  /** Whether the server has sent part of a stream or credit. Such a call is never repeated. */
  boolean answered;

  private final Dispatcher dispatcher;
  private final ServerCall parent;
  private final int kind;
  private final int flags;
  private final byte[] body;
  private final boolean hasValues;
  private final ReplyMetadata metadata;
  private final Replay items;
  private ClientConnection connection;
  private boolean sendClosed;
  private boolean endSent;
  private Body reply;
  private Runnable onDone;

  // These two are for the error that follows.
  private List<Entry> details;
  private String longText;

  private ClientCall(
      Dispatcher dispatcher,
      Method<?, ?> method,
      int kind,
      byte[] message,
      CallOptions options,
      ServerCall parent) {
    super(dispatcher.lock, method, deadline(method, options, parent));
    byte[] trace = options.trace == null ? Scope.inheritedTrace(parent) : options.trace;
    byte[] values = options.encodeValues(parent);
    boolean hasMetadata = trace != null || options.idempotencyKey != null || values != null;
    this.hasValues = values != null;
    this.metadata = options.reply;
    if (metadata != null) {
      metadata.headers = List.of();
      metadata.trailers = List.of();
    }
    this.dispatcher = dispatcher;
    this.parent = parent;
    this.kind = kind;
    this.flags = (hasMetadata ? Frame.METADATA : 0) | (method.idempotent ? Frame.IDEMPOTENT : 0);
    this.body =
        hasMetadata ? Metadata.prepend(trace, options.idempotencyKey, values, message) : message;
    this.items = method.kind.clientStreams() ? new Replay() : null;
  }

  static ClientCall create(
      Dispatcher dispatcher, Method<?, ?> method, int kind, byte[] message, CallOptions options) {
    return new ClientCall(dispatcher, method, kind, message, options, options.parent.get());
  }

  private static long deadline(Method<?, ?> method, CallOptions options, ServerCall parent) {
    long inherited = parent == null ? Clock.NEVER : parent.deadline;
    if (options.timeout != null) {
      return Math.min(inherited, Clock.after(options.timeout));
    }
    return inherited == Clock.NEVER && method.kind == Method.Kind.UNARY
        ? Clock.after(UNARY_TIMEOUT)
        : inherited;
  }

  // The program's threads enter here.

  /** Returns a future of the reply. Call it before the call starts. */
  <R> CompletableFuture<R> future(Function<Body, R> parser) {
    CompletableFuture<R> future = new CompletableFuture<>();
    onDone =
        () -> {
          try {
            throwIfFailed();
            future.complete(parser.apply(reply));
          } catch (RuntimeException | OutOfMemoryError e) {
            future.completeExceptionally(e);
          }
        };
    future.whenComplete((value, thrown) -> {
      if (thrown != null) {
        cancel();
      }
    });
    return future;
  }

  Body awaitReply() {
    lock.lock();
    try {
      if (connection != null && isBlocking()) {
        connection.readFor(this);
      }
      while (!done) {
        await();
      }
      throwIfFailed();
      return reply;
    } finally {
      lock.unlock();
    }
  }

  /** Waits for credit and sends an item. Returns false if the server has ended the call well. */
  boolean sendItem(byte[] item) {
    lock.lock();
    try {
      while (!done && !sendClosed && (connection == null || credit <= 0)) {
        await();
      }
      if (sendClosed) {
        throw new IllegalStateException(method + ": the stream of requests is closed");
      }
      if (!done) {
        items.add(item);
        sendItems();
      }
      throwIfFailed();
      return !done;
    } finally {
      lock.unlock();
    }
  }

  void closeSend() {
    lock.lock();
    try {
      sendClosed = true;
      sendItems();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void cancel() {
    abort(new CellException(Status.CANCELLED, method + ": cancelled"));
  }

  @Override
  void abort(CellException reason) {
    lock.lock();
    try {
      if (done) {
        return;
      }
      if (connection != null) {
        connection.cancel(this);
      }
      discardItems();
      finish(reason);
    } finally {
      lock.unlock();
    }
  }

  // The rest runs under the lock.

  @Override
  Connection connection() {
    return connection;
  }

  boolean isOneWay() {
    return kind == Frame.ONE_WAY;
  }

  boolean isBlocking() {
    return onDone == null && !isStream() && !isOneWay();
  }

  void followParent() {
    if (parent != null) {
      parent.adopt(this);
    }
  }

  void sendOn(ClientConnection chosen, long callId) {
    connection = chosen;
    begin(callId);
    try {
      connection.theirs.checkSize(body.length);
    } catch (CellException tooLarge) {
      finish(tooLarge);
      return;
    }
    long timeout = deadline == Clock.NEVER || isOneWay() ? 0 : Math.max(deadline - Clock.now(), 1);
    request =
        connection.outbox.add(
            new Frame(0, method.channel, kind, flags, id, method.hash, 0, timeout),
            hasValues && !connection.theirs.takesContext() ? Metadata.dropValues(body) : body);
    if (items != null) {
      sendItems();
      changed.signalAll();
    }
  }

  /** Leaves the connection, and prepares to send everything again. */
  void rewind() {
    detach();
    endSent = false;
    details = null;
    longText = null;
    if (items != null) {
      items.rewind();
    }
  }

  void onFrame(Frame frame, ByteBuffer bytes) throws ProtocolException {
    answered = isStream();
    if (items != null) {
      items.stopKeeping();
    }
    try {
      switch (frame.kind()) {
        case Frame.REPLY -> onReply(frame, bytes);
        case Frame.ITEM -> onItem(frame, bytes);
        case Frame.CONTEXT -> onPart(frame.code(), bytes);
        case Frame.CREDIT -> {
          onCredit(frame);
          sendItems();
        }
        default -> onStatus(frame, bytes);
      }
    } catch (CellException overLimit) {
      abort(overLimit);
    }
  }

  /** Ends the call. A null reason means success. */
  void finish(CellException reason) {
    done = true;
    failure = reason;
    detach();
    dispatcher.forget(this);
    if (parent != null) {
      parent.disown(this);
    }
    changed.signalAll();
    if (onDone != null) {
      Threads.CALLBACKS.execute(onDone);
    }
  }

  private void onReply(Frame frame, ByteBuffer fragment) throws ProtocolException {
    reply = connection.assembler.add(frame, fragment);
    if (reply != null) {
      succeed(false);
    }
  }

  private void onPart(int part, ByteBuffer bytes) throws ProtocolException {
    if (part == Frame.TEXT) {
      longText = ErrorText.decode(bytes);
    } else if (part == Frame.DETAILS) {
      details = Entry.decode(bytes);
    } else if (part == Frame.HEADERS && metadata != null) {
      metadata.headers = Entry.decode(bytes);
    } else if (part == Frame.TRAILERS && metadata != null) {
      metadata.trailers = Entry.decode(bytes);
    }
  }

  private void onStatus(Frame frame, ByteBuffer bytes) throws ProtocolException {
    if (frame.code() == 0) {
      onEnd(frame);
      succeed(true);
      return;
    }
    Status status = Status.forCode(frame.code());
    String text = longText == null ? ErrorText.decode(bytes) : longText;
    if (status == Status.UNIMPLEMENTED) {
      // A server knows only the hash of a method that it lacks.
      text = text.replace(HexFormat.of().toHexDigits(method.hash), method.toString());
    }
    finish(new CellException(status, text).withDetails(details).withMark(CellException.PASSED_ON));
  }

  private void succeed(boolean streamed) {
    finish(
        streamed == method.kind.serverStreams()
            ? null
            : new CellException(
                Status.INTERNAL, method + " is not " + method.kind + " on the server"));
  }

  private void sendItems() {
    if (items == null || connection == null) {
      return;
    }
    try {
      while (credit > 0 && items.hasNext()) {
        spendCredit(items.next());
      }
    } catch (CellException tooLarge) {
      abort(tooLarge);
      return;
    }
    if (sendClosed && !endSent && !items.hasNext()) {
      endSent = true;
      send(Frame.END, 0, Frame.NO_BODY);
    }
  }

  private void detach() {
    if (connection != null) {
      connection.remove(this);
      connection = null;
      request = null;
    }
  }
}
