package cell;

import com.google.protobuf.MessageLite;

/**
 * A client's call in which the server sends a stream.
 *
 * @param <R> the reply
 */
public final class ServerStream<R extends MessageLite> implements Receiver<R>, AutoCloseable {
  private final StreamCall<?, R> call;

  ServerStream(StreamCall<?, R> call) {
    this.call = call;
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
