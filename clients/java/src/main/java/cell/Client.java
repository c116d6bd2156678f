package cell;

import com.google.protobuf.MessageLite;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Calls one cell. It connects at the first call, and again after a loss. Any number of threads may
 * share it. Generated clients wrap it.
 *
 * <p>A failed call throws {@link CellException}. Interrupting a waiting thread cancels its call.
 */
public final class Client implements AutoCloseable {
  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,62}(@[\\w.-]{1,64})?");

  private final Dispatcher dispatcher;
  private final List<ClientInterceptor> interceptors;

  /** Calls {@code name} or {@code name@node} through the node that the cell command would use. */
  public Client(String name) {
    this(new Dispatcher(checked(name), null), List.of());
  }

  /** Calls a cell through the node with this run directory. */
  public Client(String name, Path runDirectory) {
    this(
        new Dispatcher(checked(name), Objects.requireNonNull(runDirectory, "runDirectory")),
        List.of());
  }

  private Client(Dispatcher dispatcher, List<ClientInterceptor> interceptors) {
    this.dispatcher = dispatcher;
    this.interceptors = interceptors;
  }

  /**
   * Returns a client with the same connection and one more interceptor, inside the earlier ones.
   */
  public Client withInterceptor(ClientInterceptor interceptor) {
    Objects.requireNonNull(interceptor, "interceptor");
    return new Client(
        dispatcher, Stream.concat(interceptors.stream(), Stream.of(interceptor)).toList());
  }

  /** Makes a unary call and waits for the reply. */
  public <Q extends MessageLite, R extends MessageLite> R call(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    return callBlocking(method, Frame.REQUEST, request, options);
  }

  /**
   * Makes a unary call without waiting. Cancelling the future cancels the call. Dependent stages
   * run on a bounded pool. They may make blocking calls, but must not wait for another of these
   * futures, which needs the same pool.
   */
  public <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> callAsync(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    if (interceptors.isEmpty()) {
      return startAsync(method, request, options);
    }
    // Cancelling a dependent stage does not cancel its source, so the end is passed on by hand.
    CompletableFuture<Void> ended = new CompletableFuture<>();
    BiFunction<Q, CallOptions, CompletableFuture<R>> last =
        (given, chosen) -> {
          if (ended.isDone()) {
            return CompletableFuture.failedFuture(
                new CellException(Status.CANCELLED, method + ": cancelled"));
          }
          CompletableFuture<R> attempt = startAsync(method, given, chosen);
          ended.thenRun(() -> attempt.cancel(false));
          return attempt;
        };
    CompletableFuture<R> result = intercept(0, method, request, options.pinned(), last);
    result.whenComplete((reply, thrown) -> ended.complete(null));
    return result;
  }

  private <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> startAsync(
      Method<Q, R> method, Q request, CallOptions options) {
    ClientCall call =
        ClientCall.create(dispatcher, method, Frame.REQUEST, encode(request), options);
    CompletableFuture<R> future = call.future(method::parseReply);
    dispatcher.start(call);
    return future;
  }

  /** Sends a request that gets no answer. Returns when the socket has taken it. */
  public <Q extends MessageLite> void oneWay(Method<Q, ?> method, Q request, CallOptions options) {
    method.require(Method.Kind.UNARY);
    callBlocking(method, Frame.ONE_WAY, request, options);
  }

  /** Begins a call in which the server sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> ServerStream<R> serverStream(
      Method<Q, R> method, Q request, CallOptions options) {
    method.require(Method.Kind.SERVER_STREAM);
    return new ServerStream<>(open(0, method, request, options));
  }

  /** Begins a call in which the client sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> ClientStream<Q, R> clientStream(
      Method<Q, R> method, CallOptions options) {
    method.require(Method.Kind.CLIENT_STREAM);
    return new ClientStream<>(open(0, method, null, options));
  }

  /** Begins a call in which both sides send a stream. */
  public <Q extends MessageLite, R extends MessageLite> BidiStream<Q, R> bidiStream(
      Method<Q, R> method, CallOptions options) {
    method.require(Method.Kind.BIDI_STREAM);
    return new BidiStream<>(open(0, method, null, options));
  }

  /** Closes the connection. Open and later calls fail with {@link Status#CANCELLED}. */
  @Override
  public void close() {
    dispatcher.close();
  }

  static byte[] encode(MessageLite request) {
    return Objects.requireNonNull(request, "request").toByteArray();
  }

  private <Q extends MessageLite, R extends MessageLite> R callBlocking(
      Method<Q, R> method, int kind, Q request, CallOptions options) {
    if (interceptors.isEmpty()) {
      return await(method, kind, request, options);
    }
    BiFunction<Q, CallOptions, CompletableFuture<R>> last =
        (given, chosen) -> CompletableFuture.completedFuture(await(method, kind, given, chosen));
    CompletableFuture<R> result = intercept(0, method, request, options.pinned(), last);
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new CellException(Status.UNKNOWN, method + ": an interceptor failed", e.getCause());
    } catch (InterruptedException e) {
      result.cancel(false);
      Thread.currentThread().interrupt();
      throw new CellException(Status.CANCELLED, method + ": interrupted", e);
    }
  }

  private <Q extends MessageLite, R extends MessageLite> R await(
      Method<Q, R> method, int kind, Q request, CallOptions options) {
    Body reply = start(method, kind, encode(request), options).awaitReply();
    return kind == Frame.ONE_WAY ? null : method.parseReply(reply);
  }

  /** Passes a unary call through the interceptors from {@code index} on. */
  private <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> intercept(
      int index,
      Method<Q, R> method,
      Q request,
      CallOptions options,
      BiFunction<Q, CallOptions, CompletableFuture<R>> last) {
    try {
      if (index == interceptors.size()) {
        return last.apply(request, options);
      }
      BiFunction<Q, CallOptions, CompletableFuture<R>> next =
          (given, chosen) -> intercept(index + 1, method, given, chosen, last);
      return interceptors.get(index).interceptUnary(method, request, options, next);
    } catch (CellException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Begins a streaming call through the interceptors from {@code index} on. */
  private <Q extends MessageLite, R extends MessageLite> StreamCall<Q, R> open(
      int index, Method<Q, R> method, Q request, CallOptions options) {
    if (index == interceptors.size()) {
      byte[] body = method.kind.clientStreams() ? Frame.NO_BODY : encode(request);
      return new TypedCall<>(method, start(method, Frame.REQUEST, body, options));
    }
    BiFunction<Q, CallOptions, StreamCall<Q, R>> next =
        (given, chosen) -> open(index + 1, method, given, chosen);
    return interceptors.get(index).interceptStream(method, request, options, next);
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
