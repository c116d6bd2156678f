package cell;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Handlers with their schema. The {@code bind} method of a generated interface builds one. */
public final class Service {
  /** Handles a call with one reply. The input is a request or a {@link Receiver}. */
  @FunctionalInterface
  public interface Handler<I, R> {
    /** Returns the reply. */
    R handle(I input, Call call) throws Exception;
  }

  /** Handles a call with a stream of replies. The input is a request or a {@link Receiver}. */
  @FunctionalInterface
  public interface StreamHandler<I, R> {
    /** Sends the replies. */
    void handle(I input, Sender<R> replies, Call call) throws Exception;
  }

  /** Runs a handler of any kind. Returns the body of the terminal frame. */
  interface Invoker {
    byte[] invoke(ServerCall call) throws Exception;
  }

  record Route(Method<?, ?> method, Invoker invoker) {
    static long key(int channel, int hash) {
      return (long) channel << 32 | Integer.toUnsignedLong(hash);
    }
  }

  final String fullName;
  final ByteString schema;
  private final List<Function<List<ServerInterceptor>, Route>> routes = new ArrayList<>();

  /** Creates a service without methods. The schema is an encoded FileDescriptorSet. */
  public Service(String fullName, ByteString schema) {
    this.fullName = Objects.requireNonNull(fullName, "fullName");
    this.schema = Objects.requireNonNull(schema, "schema");
  }

  /** Adds a unary method. */
  public <Q extends MessageLite, R extends MessageLite> Service unary(
      Method<Q, R> method, Handler<Q, R> handler) {
    return add(
        method,
        Method.Kind.UNARY,
        call -> encode(handler.handle(request(method, call), call)),
        (requests, replies, call) -> replies.send(handler.handle(requests.receive(), call)));
  }

  /** Adds a method in which the client sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> Service clientStream(
      Method<Q, R> method, Handler<Receiver<Q>, R> handler) {
    return add(
        method,
        Method.Kind.CLIENT_STREAM,
        call -> encode(handler.handle(requests(method, call), call)),
        (requests, replies, call) -> replies.send(handler.handle(requests, call)));
  }

  /** Adds a method in which the server sends a stream. */
  public <Q extends MessageLite, R extends MessageLite> Service serverStream(
      Method<Q, R> method, StreamHandler<Q, R> handler) {
    return add(
        method,
        Method.Kind.SERVER_STREAM,
        call -> stream(handler, request(method, call), call),
        (requests, replies, call) -> handler.handle(requests.receive(), replies, call));
  }

  /** Adds a method in which both sides send a stream. */
  public <Q extends MessageLite, R extends MessageLite> Service bidiStream(
      Method<Q, R> method, StreamHandler<Receiver<Q>, R> handler) {
    return add(
        method,
        Method.Kind.BIDI_STREAM,
        call -> stream(handler, requests(method, call), call),
        handler);
  }

  List<Route> routes(List<ServerInterceptor> interceptors) {
    return routes.stream().map(route -> route.apply(interceptors)).toList();
  }

  /** Takes a handler in two forms. Only interceptors need the one with two streams. */
  private <Q extends MessageLite, R extends MessageLite> Service add(
      Method<Q, R> method,
      Method.Kind kind,
      Invoker direct,
      StreamHandler<Receiver<Q>, R> streamed) {
    method.require(kind);
    routes.add(all -> new Route(method, all.isEmpty() ? direct : intercept(method, all, streamed)));
    return this;
  }

  private static <Q extends MessageLite, R extends MessageLite> Invoker intercept(
      Method<Q, R> method, List<ServerInterceptor> all, StreamHandler<Receiver<Q>, R> handler) {
    if (!all.isEmpty()) {
      ServerInterceptor last = all.get(all.size() - 1);
      return intercept(
          method,
          all.subList(0, all.size() - 1),
          (requests, replies, call) -> last.intercept(method, requests, replies, call, handler));
    }
    return call -> {
      Receiver<Q> requests =
          method.kind.clientStreams() ? requests(method, call) : once(request(method, call));
      if (method.kind.serverStreams()) {
        return stream(handler, requests, call);
      }
      AtomicReference<R> reply = new AtomicReference<>();
      handler.handle(requests, reply::set, call);
      return encode(reply.get());
    };
  }

  private static <Q> Receiver<Q> once(Q request) {
    AtomicReference<Q> left = new AtomicReference<>(request);
    return () -> left.getAndSet(null);
  }

  private static <Q extends MessageLite> Q request(Method<Q, ?> method, ServerCall call) {
    return method.parseRequest(call.takeRequest());
  }

  private static <Q extends MessageLite> Receiver<Q> requests(
      Method<Q, ?> method, ServerCall call) {
    return () ->
        call.receive(item -> {
          call.streamed.incrementAndGet();
          return method.parseRequest(item);
        });
  }

  private static <I, R extends MessageLite> byte[] stream(
      StreamHandler<I, R> handler, I input, ServerCall call) throws Exception {
    handler.handle(input, reply -> call.sendItem(encode(reply)), call);
    return Frame.NO_BODY;
  }

  private static byte[] encode(MessageLite reply) {
    return Objects.requireNonNull(reply, "the handler's reply is null").toByteArray();
  }
}
