package cell;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** The one thread that watches all sockets of the process. It never runs the program's code. */
final class EventLoop {
  private static EventLoop shared;

  private final Selector selector;
  private final Queue<Connection> unflushed = new ConcurrentLinkedQueue<>();
  private final Thread thread = Threads.daemon("cell-io", this::run);

  private EventLoop() throws IOException {
    selector = Selector.open();
  }

  static synchronized EventLoop shared() throws IOException {
    if (shared == null) {
      EventLoop loop = new EventLoop();
      loop.thread.start();
      shared = loop;
    }
    return shared;
  }

  SelectionKey register(SocketChannel socket, Connection connection) throws IOException {
    SelectionKey key = socket.register(selector, SelectionKey.OP_READ, connection);
    wake();
    return key;
  }

  void flushSoon(Connection connection) {
    unflushed.add(connection);
    wake();
  }

  /** Makes the selector notice new, changed and closed keys. */
  void wake() {
    if (Thread.currentThread() != thread) {
      selector.wakeup();
    }
  }

  private void run() {
    while (true) {
      try {
        turn();
      } catch (IOException | OutOfMemoryError e) {
        // A handler may have filled the heap for a moment. All connections depend on this thread.
        Threads.logUncaught(thread.getName(), e);
      }
    }
  }

  private void turn() throws IOException {
    Thread.interrupted(); // An interrupted thread would never sleep in select.
    // A connection that keeps asking must not keep the loop from reading.
    for (int n = unflushed.size(); n > 0; n--) {
      unflushed.remove().onReady(false);
    }
    Consumer<SelectionKey> action = key -> ((Connection) key.attachment()).onReady(true);
    if (unflushed.isEmpty()) {
      selector.select(action);
    } else {
      selector.selectNow(action);
    }
  }
}
