package cell;

/**
 * Writes a handler's stream. The stream ends when the handler returns.
 *
 * @param <T> the message
 */
public interface Sender<T> {
  /**
   * Sends a message. Waits while the reader is behind.
   *
   * @throws CellException if the call is cancelled or the message is too large
   */
  void send(T message);
}
