package cell;

import com.google.protobuf.MessageLite;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * Calls one cell. It connects at the first call, and again after a loss. Any number of threads may
 * share it. Generated clients wrap it.
 *
 * <p>A failed call throws {@link CellException}. Interrupting a waiting thread cancels its call.
 */
public final class Client implements AutoCloseable {
  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,62}(@[\\w.-]{1,64})?");

  private final Dispatcher dispatcher;

  /** Calls {@code name} or {@code name@node} through the node that the cell command would use. */
  public Client(String name) {
    dispatcher = new Dispatcher(checked(name), null);
  }

  /** Calls a cell through the node with this run directory. */
  public Client(String name, Path runDirectory) {
    dispatcher =
        new Dispatcher(checked(name), Objects.requireNonNull(runDirectory, "runDirectory"));
  }

  /** Makes a unary call and waits for the reply. */
  public <Q extends MessageLite, R extends MessageLite> R call(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    return method.parseReply(start(method, Frame.REQUEST, encode(request), options).awaitReply());
  }

  /**
   * Makes a unary call without waiting. Cancelling the future cancels the call. Dependent stages
   * run on a bounded pool. They may make blocking calls, but must not wait for another of these
   * futures, which needs the same pool.
   */
  public <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> callAsync(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    ClientCall call =
        ClientCall.create(dispatcher, method, Frame.REQUEST, encode(request), options);
    CompletableFuture<R> future = call.future(method::parseReply);
    dispatcher.start(call);
    return future;
  }

  /** Sends a request that gets no answer. Returns when the socket has taken it. */
  public <Q extends MessageLite> void oneWay(Method<Q, ?> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    start(method, Frame.ONE_WAY, encode(request), options).awaitReply();
  }

  /** Begins a call in which the server sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> ServerStream<R> serverStream(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.SERVER_STREAM);
    return new ServerStream<>(method, start(method, Frame.REQUEST, encode(request), options));
  }

  /** Begins a call in which the client sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> ClientStream<Q, R> clientStream(
      Method<Q, R> method, CallOptions options) {
    method.require(Method.Kind.CLIENT_STREAM);
    return new ClientStream<>(method, start(method, Frame.REQUEST, Frame.NO_BODY, options));
  }

  /** Begins a call in which both sides send a stream. */
  public <Q extends MessageLite, R extends MessageLite> BidiStream<Q, R> bidiStream(
      Method<Q, R> method, CallOptions options) {
    method.require(Method.Kind.BIDI_STREAM);
    return new BidiStream<>(method, start(method, Frame.REQUEST, Frame.NO_BODY, options));
  }

  /** Closes the connection. Open and later calls fail with {@link Status#CANCELLED}. */
  @Override
  public void close() {
    dispatcher.close();
  }

  static byte[] encode(MessageLite request) {
    return Objects.requireNonNull(request, "request").toByteArray();
  }

  private ClientCall start(Method<?, ?> method, int kind, byte[] request, CallOptions options) {
    ClientCall call = ClientCall.create(dispatcher, method, kind, request, options);
    dispatcher.start(call);
    return call;
  }

  private static String checked(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a cell's name, such as greeter or greeter@node2");
    }
    return name;
  }
}
