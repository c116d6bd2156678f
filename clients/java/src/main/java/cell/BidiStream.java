package cell;

import com.google.protobuf.MessageLite;

/**
 * A client's call with a stream in each direction. One thread may send while another receives.
 *
 * @param <Q> the request
 * @param <R> the reply
 */
public final class BidiStream<Q extends MessageLite, R extends MessageLite>
    implements Receiver<R>, AutoCloseable {
  private final StreamCall<Q, R> call;

  BidiStream(StreamCall<Q, R> call) {
    this.call = call;
  }

  /**
   * Sends a request. Waits while the server is behind.
   *
   * @return false if the server has already ended its stream and reads no more
   * @throws CellException if the call has failed
   */
  public boolean send(Q request) {
    return call.send(request);
  }

  /** Ends the stream of requests. Replies still arrive. */
  public void closeSend() {
    call.closeSend();
  }

  @Override
  public R receive() {
    return call.receive();
  }

  /** Cancels the call unless it has ended. Any thread may do so. */
  @Override
  public void close() {
    call.close();
  }
}
