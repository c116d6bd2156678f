package cell;

import java.io.IOException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.function.BooleanSupplier;

/**
 * Lets a thread that waits for a lone call read the socket itself, which saves a thread switch.
 *
 * <p>The socket stays lent between calls, because giving it back costs as much as that switch. The
 * event loop gets it back as soon as calls overlap, or after a millisecond without a reader. The
 * connection's lock guards this class.
 */
final class DirectReader {
  private static final long UNREAD_MAX_NANOS = 1_000_000;

  private final Connection connection;
  private final SocketChannel socket;
  private final Alarm alarm;
  private Selector selector;
  private Thread thread;
  private boolean lent;

  DirectReader(Connection connection, SocketChannel socket) {
    this.connection = connection;
    this.socket = socket;
    this.alarm = new Alarm(connection.lock, this::giveBack);
  }

  boolean isLent() {
    return lent;
  }

  boolean isCurrentThread() {
    return thread == Thread.currentThread();
  }

  /**
   * Reads while the condition holds. Releases the lock while it sleeps. Returns early if this
   * thread is interrupted or cannot read; the caller then relies on the event loop.
   */
  void readWhile(BooleanSupplier condition) {
    if (thread != null || !socket.isOpen()) {
      return;
    }
    thread = Thread.currentThread();
    try {
      lend();
      while (socket.isOpen() && condition.getAsBoolean() && !thread.isInterrupted()) {
        awaitInput();
        connection.onReady(true);
      }
    } catch (IOException | ClosedSelectorException e) {
      // There is no descriptor for the selector, or another thread has closed the connection.
    } finally {
      thread = null;
      alarm.ringBy(Clock.after(UNREAD_MAX_NANOS));
    }
  }

  /** Makes the reading thread check its condition. */
  void wake() {
    if (thread != null && !isCurrentThread()) {
      selector.wakeup();
    }
  }

  /** Gives the socket to the event loop, unless a thread is reading it. */
  void giveBack() {
    if (lent && thread == null) {
      lent = false;
      connection.updateInterest();
    }
  }

  void close() throws IOException {
    if (selector != null) {
      selector.close();
    }
  }

  private void lend() throws IOException {
    if (selector == null) {
      selector = Selector.open();
      socket.register(selector, SelectionKey.OP_READ);
    }
    lent = true;
    connection.updateInterest();
  }

  private void awaitInput() throws IOException {
    connection.lock.unlock();
    try {
      selector.select(key -> {});
    } finally {
      connection.lock.lock();
    }
  }
}
