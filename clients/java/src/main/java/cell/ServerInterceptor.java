package cell;

import com.google.protobuf.MessageLite;

/** Runs around each handler, on its thread. See {@link Server#intercept}. */
public interface ServerInterceptor {
  /**
   * Serves a call, usually by {@code next.handle(requests, replies, call)}. Wrap the streams to see
   * the messages. A single request or reply passes through them, too.
   */
  <Q extends MessageLite, R extends MessageLite> void intercept(
      Method<Q, R> method,
      Receiver<Q> requests,
      Sender<R> replies,
      Call call,
      Service.StreamHandler<Receiver<Q>, R> next)
      throws Exception;
}
