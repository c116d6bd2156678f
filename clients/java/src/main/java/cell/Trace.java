package cell;

import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A W3C trace context.
 *
 * @param traceId 32 lowercase hexadecimal digits
 * @param spanId 16 lowercase hexadecimal digits
 * @param flags one byte; 1 means sampled
 */
public record Trace(String traceId, String spanId, int flags) {
  static final int SIZE = 25;
  private static final HexFormat HEX = HexFormat.of();
  private static final Pattern DIGITS = Pattern.compile("[0-9a-f]*");

  /** Checks the parts. */
  public Trace {
    requireDigits("traceId", traceId, 32);
    requireDigits("spanId", spanId, 16);
    if (flags < 0 || flags > 255) {
      throw new IllegalArgumentException("flags must be 0 to 255: " + flags);
    }
  }

  private static void requireDigits(String name, String value, int count) {
    if (value.length() != count || !DIGITS.matcher(value).matches()) {
      throw new IllegalArgumentException(
          name + " must be " + count + " lowercase hexadecimal digits: " + value);
    }
  }

  static Trace decode(byte[] bytes) {
    return new Trace(HEX.formatHex(bytes, 0, 16), HEX.formatHex(bytes, 16, 24), bytes[24] & 0xff);
  }

  byte[] encode() {
    return HEX.parseHex(traceId + spanId + HEX.toHexDigits((byte) flags));
  }
}
