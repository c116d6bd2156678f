package cell;

import com.google.protobuf.MessageLite;
import com.google.protobuf.StringValue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** An interceptor that appends a letter to each message. */
record Mark(String letter) implements ClientInterceptor, ServerInterceptor {
  @SuppressWarnings("unchecked")
  private <T> T add(T message) {
    return message instanceof StringValue text
        ? (T) StringValue.of(text.getValue() + letter)
        : null;
  }

  @Override
  public <Q extends MessageLite, R extends MessageLite> void intercept(
      Method<Q, R> method,
      Receiver<Q> requests,
      Sender<R> replies,
      Call call,
      Service.StreamHandler<Receiver<Q>, R> next)
      throws Exception {
    next.handle(() -> add(requests.receive()), reply -> replies.send(add(reply)), call);
  }

  @Override
  public <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> interceptUnary(
      Method<Q, R> method,
      Q request,
      CallOptions options,
      BiFunction<Q, CallOptions, CompletableFuture<R>> next) {
    return next.apply(add(request), options).thenApply(this::add);
  }

  @Override
  public <Q extends MessageLite, R extends MessageLite> StreamCall<Q, R> interceptStream(
      Method<Q, R> method,
      Q request,
      CallOptions options,
      BiFunction<Q, CallOptions, StreamCall<Q, R>> next) {
    return new StreamCall.Forwarding<>(next.apply(add(request), options)) {
      @Override
      public boolean send(Q item) {
        return super.send(add(item));
      }

      @Override
      public R receive() {
        return add(super.receive());
      }
    };
  }
}
