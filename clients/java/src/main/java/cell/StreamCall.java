package cell;

/**
 * A client's streaming call, as an interceptor sees it. The methods are those of {@link
 * BidiStream}.
 *
 * @param <Q> the request
 * @param <R> the reply
 */
public interface StreamCall<Q, R> {
  /** Sends a request. Returns false if the server reads no more. */
  boolean send(Q request);

  /** Ends the stream of requests. */
  void closeSend();

  /** Waits for the only reply, or for the next one of a stream, which ends with null. */
  R receive();

  /** Cancels the call unless it has ended. */
  void close();

  /** Passes everything on to another call. Override the methods that you want to see. */
  class Forwarding<Q, R> implements StreamCall<Q, R> {
    private final StreamCall<Q, R> inner;

    /** Wraps a call. */
    protected Forwarding(StreamCall<Q, R> inner) {
      this.inner = inner;
    }

    @Override
    public boolean send(Q request) {
      return inner.send(request);
    }

    @Override
    public void closeSend() {
      inner.closeSend();
    }

    @Override
    public R receive() {
      return inner.receive();
    }

    @Override
    public void close() {
      inner.close();
    }
  }
}
