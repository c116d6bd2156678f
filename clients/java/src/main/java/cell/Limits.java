package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;

/** The limits that one side announces in its hello. */
record Limits(long messageMax, long callsMax, long window) {
  static final Limits CLIENT = new Limits(16 << 20, 1024, 256 << 10);

  /** Leaves room for the metadata that cell-host adds to the largest request. */
  static final Limits SERVER = new Limits((16 << 20) + 1024, 65536, 256 << 10);

  private static final short VERSION = 1;
  private static final int HELLO_SIZE = 30;

  static Limits decode(ByteBuffer hello) throws ProtocolException {
    if (hello.remaining() < HELLO_SIZE || hello.getShort() != VERSION) {
      throw new ProtocolException("the hello is too short or not of version " + VERSION);
    }
    return new Limits(
        Integer.toUnsignedLong(hello.getInt()),
        Integer.toUnsignedLong(hello.getInt()),
        Integer.toUnsignedLong(hello.getInt()));
  }

  byte[] encode() {
    ByteBuffer out = Frame.wrap(new byte[HELLO_SIZE]).putShort(VERSION);
    return out.putInt((int) messageMax).putInt((int) callsMax).putInt((int) window).array();
  }

  void checkSize(long size) {
    if (size > messageMax) {
      throw new CellException(
          Status.RESOURCE_EXHAUSTED, "a message of " + size + " bytes, limit " + messageMax);
    }
  }
}
