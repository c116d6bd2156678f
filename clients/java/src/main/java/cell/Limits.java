package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;

/** The limits that one side announces in its hello. */
record Limits(long messageMax, long callsMax, long window, boolean takesContext) {
  static final Limits CLIENT = new Limits(16 << 20, 1024, 256 << 10, true);

  /** Leaves room for the metadata that cell-host adds to the largest request. */
  static final Limits SERVER = new Limits((16 << 20) + 1024, 65536, 256 << 10, true);

  private static final short VERSION = 1;
  private static final int HELLO_SIZE = 30;
  private static final byte OFFERS_CONTEXT = 1;

  static Limits decode(ByteBuffer hello) throws ProtocolException {
    int offers = hello.remaining() > HELLO_SIZE ? hello.get(hello.position() + HELLO_SIZE) : 0;
    if (hello.remaining() < HELLO_SIZE || hello.getShort() != VERSION) {
      throw new ProtocolException("the hello is too short or not of version " + VERSION);
    }
    return new Limits(
        Integer.toUnsignedLong(hello.getInt()),
        Integer.toUnsignedLong(hello.getInt()),
        Integer.toUnsignedLong(hello.getInt()),
        (offers & OFFERS_CONTEXT) != 0);
  }

  byte[] encode() {
    ByteBuffer out = Frame.wrap(new byte[HELLO_SIZE + 1]).putShort(VERSION);
    out.put(HELLO_SIZE, takesContext ? OFFERS_CONTEXT : 0);
    return out.putInt((int) messageMax).putInt((int) callsMax).putInt((int) window).array();
  }

  void checkSize(long size) {
    if (size > messageMax) {
      throw tooLarge(size);
    }
  }

  /** The same for a reply or an item that this program has made. */
  void checkOwnSize(long size) {
    if (size > messageMax) {
      throw tooLarge(size).withMark(CellException.SERVER_FAULT);
    }
  }

  private CellException tooLarge(long size) {
    return new CellException(
        Status.RESOURCE_EXHAUSTED, "a message of " + size + " bytes, limit " + messageMax);
  }
}
