package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** The header of a frame; see cell-protocol(7). */
record Frame(
    int length,
    int channel,
    int kind,
    int flags,
    long id,
    int code,
    long total,
    long timeoutNanos) {
  static final int HEADER_SIZE = 32;
  static final int BODY_MAX = 30720;
  static final byte[] NO_BODY = {};

  // Kinds.
  static final int HELLO = 1;
  static final int REQUEST = 2;
  static final int REPLY = 3;
  static final int ERROR = 4;
  static final int ONE_WAY = 5;
  static final int ITEM = 6;
  static final int END = 7;
  static final int CANCEL = 8;
  static final int CREDIT = 9;
  static final int GOAWAY = 10;
  static final int CONTEXT = 11;

  // What a context frame carries.
  static final int HEADERS = 1;
  static final int TRAILERS = 2;
  static final int DETAILS = 3;
  static final int TEXT = 4;

  // Flags. No peer may send the flag memfd, because our hello accepts no payloads.
  static final int MORE = 2;
  static final int IDEMPOTENT = 4;
  static final int METADATA = 8;

  /** Returns a header without flags. The outbox fills in the sizes. */
  static Frame of(int kind, int channel, long id, int code) {
    return new Frame(0, channel, kind, 0, id, code, 0, 0);
  }

  static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  static Frame read(ByteBuffer in) throws ProtocolException {
    Frame frame =
        new Frame(
            in.getInt(),
            in.get() & 0xff,
            in.get() & 0xff,
            in.getShort() & 0xffff,
            in.getLong(),
            in.getInt(),
            Integer.toUnsignedLong(in.getInt()),
            in.getLong());
    frame.check();
    return frame;
  }

  void write(ByteBuffer out) {
    out.putInt(length).put((byte) channel).put((byte) kind).putShort((short) flags);
    out.putLong(id).putInt(code).putInt((int) total).putLong(timeoutNanos);
  }

  /** Returns the header of the fragment at {@code offset} in a body of {@code size} bytes. */
  Frame fragment(int offset, int size) {
    int part = Math.min(size - offset, BODY_MAX);
    int more = offset + part < size ? MORE : 0;
    return offset == 0
        ? new Frame(part, channel, kind, flags | more, id, code, size, timeoutNanos)
        : new Frame(part, channel, kind, more, id, code, 0, 0);
  }

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  void require(boolean rule, String breach) throws ProtocolException {
    if (!rule) {
      throw breach(breach);
    }
  }

  ProtocolException breach(String what) {
    return new ProtocolException(what + " in " + this);
  }

  private void check() throws ProtocolException {
    boolean message = kind == REQUEST || kind == REPLY || kind == ONE_WAY || kind == ITEM;
    int allowedFlags = message ? MORE | IDEMPOTENT | METADATA : 0;
    int lengthMax = kind == CANCEL || kind == CREDIT ? 0 : BODY_MAX;
    require(kind >= HELLO && kind <= CONTEXT, "unknown kind");
    require((flags & ~allowedFlags) == 0, "wrong flags");
    require(length >= (has(MORE) ? 1 : 0) && length <= lengthMax, "wrong length");
    require(total == 0 || (has(MORE) ? total > length : total == length), "wrong total");
    require(kind == GOAWAY || (kind == HELLO) == (id == 0), "wrong call id");
    require(kind != ERROR || code != 0, "error with status 0");
  }
}
