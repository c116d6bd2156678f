package cell;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Messages on their way to a socket, in order. Small ones share a write. Large ones are cut into
 * fragments, one body at a time, which keeps within every limit on unfinished bodies.
 */
final class Outbox {
  /** A queued message. */
  static final class Entry {
    private final Frame header;
    private final byte[] body;
    private int offset;
    private long endPosition = Long.MAX_VALUE;

    private Entry(Frame header, byte[] body) {
      this.header = header;
      this.body = body;
    }
  }

  private final ByteBuffer buffer = Connection.newBuffer();
  private final Queue<Entry> queue = new ArrayDeque<>();
  private long written;

  /** Puts a few bytes before the first frame. */
  void preface(byte[] bytes) {
    buffer.put(bytes);
  }

  Entry add(Frame header, byte[] body) {
    Entry entry = new Entry(header, body);
    queue.add(entry);
    return entry;
  }

  /** Drops a call's messages that have not begun to leave. Returns whether the request is one. */
  boolean withdraw(Entry request) {
    queue.removeIf(entry -> entry.header.id() == request.header.id() && entry.offset == 0);
    return request.offset == 0 && request.endPosition == Long.MAX_VALUE;
  }

  /** Returns whether the kernel has taken the last byte of the message. */
  boolean isWritten(Entry entry) {
    return entry.endPosition <= written;
  }

  /** Writes as much as the socket takes. Returns whether that was everything. */
  boolean writeTo(SocketChannel socket) throws IOException {
    for (fill(); buffer.position() > 0; fill()) {
      try {
        written += socket.write(buffer.flip());
      } finally {
        buffer.compact();
      }
      if (buffer.position() > 0) {
        return false;
      }
    }
    return true;
  }

  private void fill() {
    for (Entry entry = queue.peek(); entry != null; entry = queue.peek()) {
      Frame frame = entry.header.fragment(entry.offset, entry.body.length);
      if (buffer.remaining() < Frame.HEADER_SIZE + frame.length()) {
        return;
      }
      frame.write(buffer);
      buffer.put(entry.body, entry.offset, frame.length());
      entry.offset += frame.length();
      if (!frame.has(Frame.MORE)) {
        queue.remove().endPosition = written + buffer.position();
      }
    }
  }
}
