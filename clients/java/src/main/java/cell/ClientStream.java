package cell;

import com.google.protobuf.MessageLite;

/**
 * A client's call that sends a stream and gets one reply.
 *
 * @param <Q> the request
 * @param <R> the reply
 */
public final class ClientStream<Q extends MessageLite, R extends MessageLite>
    implements AutoCloseable {
  private final StreamCall<Q, R> call;

  ClientStream(StreamCall<Q, R> call) {
    this.call = call;
  }

  /**
   * Sends a request. Waits while the server is behind.
   *
   * @return false if the server has already replied and reads no more
   * @throws CellException if the call has failed
   */
  public boolean send(Q request) {
    return call.send(request);
  }

  /** Ends the stream and waits for the reply. */
  public R finish() {
    call.closeSend();
    return call.receive();
  }

  /** Cancels the call unless it has ended. Any thread may do so. */
  @Override
  public void close() {
    call.close();
  }
}
