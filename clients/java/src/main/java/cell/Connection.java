package cell;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.locks.Lock;

/**
 * Frames on a Unix stream, for either side. One lock guards a connection and its calls. Only {@link
 * #onReady} takes it; the other methods expect it to be held.
 *
 * <p>The socket is always non-blocking. The JDK closes a blocking channel when a thread that uses
 * it is interrupted, which would end every other thread's calls.
 */
abstract class Connection {
  private static final int BUFFER_SIZE = 64 << 10;

  final Lock lock;
  final Limits ours;
  final Outbox outbox = new Outbox();
  final Assembler assembler;

  /** Null until the peer's hello arrives. */
  Limits theirs;

  DirectReader reader;

  private final ByteBuffer input = newBuffer();
  private EventLoop loop;
  private SocketChannel socket;
  private SelectionKey key;
  private boolean flushRequested;
  private boolean socketFull;

  Connection(Lock lock, Limits ours) {
    this.lock = lock;
    this.ours = ours;
    this.assembler = new Assembler(ours);
  }

  /** Takes a frame after the hello. The body is valid only during this call. */
  abstract void onFrame(Frame frame, ByteBuffer body) throws ProtocolException;

  /** Reports that the socket ended or failed, or that the peer broke a rule. It is closed. */
  abstract void onLost(Throwable cause);

  /** Runs at the end of {@link #onReady}. */
  void afterTurn() {}

  /** Runs when messages may have left. */
  void afterWrite() {}

  static ByteBuffer newBuffer() {
    return ByteBuffer.allocateDirect(BUFFER_SIZE).order(ByteOrder.LITTLE_ENDIAN);
  }

  final void open(Path path) throws IOException {
    loop = EventLoop.shared();
    socket = SocketChannel.open(StandardProtocolFamily.UNIX);
    reader = new DirectReader(this, socket);
    try {
      socket.configureBlocking(false);
      socket.connect(UnixDomainSocketAddress.of(path)); // Linux connects or fails at once.
      key = loop.register(socket, this);
    } catch (IOException e) {
      close();
      throw e;
    }
    outbox.add(Frame.of(Frame.HELLO, 0, 0, 0), ours.encode());
    flushSoon();
  }

  final void close() {
    try {
      socket.close();
      reader.close();
    } catch (IOException ignored) {
      // Linux releases the descriptor in any case.
    }
    loop.wake();
  }

  /** Writes at once for a call that is alone, which saves a thread switch. Others share a write. */
  final void flush(boolean alone) {
    if (alone) {
      write();
    } else {
      flushSoon();
    }
  }

  final void flushSoon() {
    if (!flushRequested) {
      loop.flushSoon(this);
      flushRequested = true;
    }
  }

  /** Reads and writes if a selector has chosen the socket. Otherwise does the requested flush. */
  final void onReady(boolean selected) {
    lock.lock();
    try {
      if (!selected) {
        flushRequested = false;
      } else if (socket.isOpen()) {
        read();
      }
      write();
      afterTurn();
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      close();
      onLost(e);
    } finally {
      lock.unlock();
    }
  }

  /** Tells the event loop what to wait for. */
  final void updateInterest() {
    int interest =
        (reader.isLent() ? 0 : SelectionKey.OP_READ) | (socketFull ? SelectionKey.OP_WRITE : 0);
    if (key.isValid() && key.interestOps() != interest) {
      key.interestOps(interest);
      loop.wake();
    }
  }

  private void write() {
    if (!socket.isOpen()) {
      return;
    }
    try {
      socketFull = !outbox.writeTo(socket);
    } catch (IOException closedByPeer) {
      // Read on until the end: the peer may have sent replies or a refusal before it closed.
      socketFull = false;
    }
    updateInterest();
    afterWrite();
  }

  private void read() throws IOException {
    if (socket.read(input) < 0) {
      throw new EOFException("the peer closed the connection");
    }
    int end = input.flip().limit();
    while (socket.isOpen() && input.remaining() >= Frame.HEADER_SIZE) {
      Frame frame = Frame.read(input.mark());
      int next = input.position() + frame.length();
      if (next > end) {
        input.reset();
        break;
      }
      accept(frame, input.limit(next));
      input.limit(end).position(next);
    }
    input.compact();
  }

  private void accept(Frame frame, ByteBuffer body) throws ProtocolException {
    frame.require((frame.kind() == Frame.HELLO) == (theirs == null), "missing or second hello");
    if (theirs == null) {
      theirs = Limits.decode(body);
    } else {
      onFrame(frame, body);
    }
  }
}
