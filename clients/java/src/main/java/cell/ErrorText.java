package cell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Arrays;
import java.util.regex.Pattern;

/** The body of an error: at most 239 bytes of UTF-8, without control characters. */
final class ErrorText {
  private static final int SIZE_MAX = 239;
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cs}]");

  private ErrorText() {}

  static byte[] encode(String text) {
    return encode(text, SIZE_MAX);
  }

  static byte[] encode(String text, int limit) {
    ByteBuffer out = ByteBuffer.allocate((int) Math.min(limit, text.length() * 3L));
    // The encoder stops before the first character that does not fit.
    UTF_8.newEncoder().encode(CharBuffer.wrap(printable(text)), out, true);
    return Arrays.copyOf(out.array(), out.position());
  }

  static String decode(ByteBuffer body) {
    return printable(UTF_8.decode(body).toString());
  }

  private static String printable(String text) {
    return UNPRINTABLE.matcher(text).replaceAll(" ");
  }
}
