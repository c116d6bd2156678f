package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/** The block of records that may precede a message. */
final class Metadata {
  static final int TRACE = 1;
  static final int PRINCIPAL = 2;
  static final int IDEMPOTENCY_KEY = 3;
  static final int CALLER = 4;
  static final int VALUES = 5;
  static final int KEY_MAX = 64;

  private static final int RECORDS_MAX = 512;
  private static final int BLOCK_HEADER = 2;
  private static final int RECORD_HEADER = 3;

  private Metadata() {}

  /** Returns the message after a block with the values that are not null. */
  static byte[] prepend(byte[] trace, byte[] key, byte[] values, byte[] message) {
    int size = recordSize(trace) + recordSize(key) + recordSize(values);
    ByteBuffer out = Frame.wrap(new byte[BLOCK_HEADER + size + message.length]);
    out.putShort((short) size);
    put(out, TRACE, trace);
    put(out, IDEMPOTENCY_KEY, key);
    put(out, VALUES, values);
    return out.put(message).array();
  }

  /** Returns a request without its values, for a server that takes none. */
  static byte[] dropValues(byte[] body) {
    int end = BLOCK_HEADER + u16(body, 0);
    byte[] block = Arrays.copyOf(body, end);
    return prepend(
        find(block, TRACE).orElse(null),
        find(block, IDEMPOTENCY_KEY).orElse(null),
        null,
        Arrays.copyOfRange(body, end, body.length));
  }

  /** Checks the block at the start of a body, and returns its size. */
  static int check(byte[] body) throws ProtocolException {
    if (body.length < BLOCK_HEADER || u16(body, 0) > body.length - BLOCK_HEADER) {
      throw new ProtocolException("a metadata block is cut off");
    }
    int size = u16(body, 0);
    int end = BLOCK_HEADER + u16(body, 0);
    int seen = 0;
    for (int at = BLOCK_HEADER; at < end; at = next(body, at)) {
      if (at + RECORD_HEADER > end || next(body, at) > end) {
        throw new ProtocolException("a metadata record is cut off");
      }
      int tag = body[at];
      int bit = tag >= TRACE && tag <= VALUES ? 1 << tag : 0;
      if ((seen & bit) != 0 || !hasValidLength(body, at)) {
        throw new ProtocolException("metadata tag " + tag + " is repeated or has a wrong length");
      }
      seen |= bit;
      size -= tag == VALUES ? next(body, at) - at : 0;
    }
    if (size > RECORDS_MAX) {
      throw new ProtocolException("a metadata block is too long");
    }
    return end;
  }

  /** Finds a value in a checked block, which may be empty. */
  static Optional<byte[]> find(byte[] block, int tag) {
    for (int at = BLOCK_HEADER; at < block.length; at = next(block, at)) {
      if (block[at] == tag) {
        return Optional.of(Arrays.copyOfRange(block, at + RECORD_HEADER, next(block, at)));
      }
    }
    return Optional.empty();
  }

  private static boolean hasValidLength(byte[] block, int at) {
    int length = u16(block, at + 1);
    return switch (block[at]) {
      case TRACE -> length == Trace.SIZE;
      case PRINCIPAL -> length > 0;
      case IDEMPOTENCY_KEY -> length > 0 && length <= KEY_MAX;
      case VALUES -> length <= Entry.LIST_MAX;
      case CALLER -> {
        int names = length - Caller.FIXED_SIZE;
        yield names >= 0 && names >= (block[at + RECORD_HEADER + Caller.FIXED_SIZE - 1] & 0xff);
      }
      default -> true;
    };
  }

  private static int next(byte[] block, int at) {
    return at + RECORD_HEADER + u16(block, at + 1);
  }

  private static int u16(byte[] bytes, int at) {
    return (bytes[at] & 0xff) | (bytes[at + 1] & 0xff) << 8;
  }

  private static int recordSize(byte[] value) {
    return value == null ? 0 : RECORD_HEADER + value.length;
  }

  private static void put(ByteBuffer out, int tag, byte[] value) {
    if (value != null) {
      out.put((byte) tag).putShort((short) value.length).put(value);
    }
  }
}
