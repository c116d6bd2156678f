package cell;

import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * Reads a stream, once. The sender waits while the reader is behind.
 *
 * @param <T> the message
 */
public interface Receiver<T> extends Iterable<T> {
  /**
   * Waits for the next message. Returns null at the end.
   *
   * @throws CellException if the call has failed
   */
  T receive();

  /** Iterates over the remaining messages. */
  @Override
  default Iterator<T> iterator() {
    return new Iterator<>() {
      private T next;

      @Override
      public boolean hasNext() {
        if (next == null) {
          next = receive();
        }
        return next != null;
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException("the stream has ended");
        }
        T message = next;
        next = null;
        return message;
      }
    };
  }
}
