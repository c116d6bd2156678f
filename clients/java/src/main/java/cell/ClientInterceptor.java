package cell;

import com.google.protobuf.MessageLite;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Runs around each call of a client. See {@link Client#withInterceptor}. */
public interface ClientInterceptor {
  /**
   * Makes a unary call, and may apply {@code next} any number of times. For a blocking or one-way
   * call, {@code next} waits and returns a completed future. The reply of a one-way call is null.
   */
  default <Q extends MessageLite, R extends MessageLite> CompletableFuture<R> interceptUnary(
      Method<Q, R> method,
      Q request,
      CallOptions options,
      BiFunction<Q, CallOptions, CompletableFuture<R>> next) {
    return next.apply(request, options);
  }

  /** Begins a streaming call. The request is null if the client streams. */
  default <Q extends MessageLite, R extends MessageLite> StreamCall<Q, R> interceptStream(
      Method<Q, R> method,
      Q request,
      CallOptions options,
      BiFunction<Q, CallOptions, StreamCall<Q, R>> next) {
    return next.apply(request, options);
  }
}
