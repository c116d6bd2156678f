package cell;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The items of a client's stream. A goaway may refuse the call after some were sent, so they are
 * kept until the server's first frame. That is at most one window, because credit is such a frame.
 */
final class Replay {
  private final Deque<byte[]> unsent = new ArrayDeque<>();
  private final Deque<byte[]> sent = new ArrayDeque<>();
  private boolean keeping = true;

  void add(byte[] item) {
    unsent.add(item);
  }

  boolean hasNext() {
    return !unsent.isEmpty();
  }

  byte[] next() {
    byte[] item = unsent.remove();
    if (keeping) {
      sent.add(item);
    }
    return item;
  }

  void rewind() {
    while (!sent.isEmpty()) {
      unsent.addFirst(sent.removeLast());
    }
  }

  void stopKeeping() {
    keeping = false;
    sent.clear();
  }
}
