package cell;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A call's value, a header, a trailer or an error's detail. A list keeps its order, and a name may
 * repeat.
 *
 * @param name 1 to 255 of a-z, 0-9, '-', '_' and '.'; for a detail, the full name of its type
 * @param value any bytes
 */
public record Entry(String name, ByteString value) {
  static final int LIST_MAX = 16384;

  private static final Pattern NAME = Pattern.compile("[a-z0-9_.-]{1,255}");

  /** Returns a list with one more entry that the program gave. */
  static List<Entry> append(List<Entry> list, String name, ByteString value) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a name; use 1 to 255 of a-z, 0-9, '-', '_' and '.'");
    }
    List<Entry> longer = new ArrayList<>(list);
    longer.add(new Entry(name, value));
    if (size(longer) > LIST_MAX) {
      throw new IllegalArgumentException(name + ": more than " + LIST_MAX + " bytes in all");
    }
    return List.copyOf(longer);
  }

  static int size(List<Entry> list) {
    return list.stream().mapToInt(entry -> entry.name.length() + entry.value.size() + 3).sum();
  }

  static byte[] encode(List<Entry> list) {
    ByteBuffer out = Frame.wrap(new byte[size(list)]);
    for (Entry entry : list) {
      out.put((byte) entry.name.length()).put(entry.name.getBytes(US_ASCII));
      entry.value.copyTo(out.putShort((short) entry.value.size()));
    }
    return out.array();
  }

  static List<Entry> decode(ByteBuffer in) throws ProtocolException {
    List<Entry> list = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        String name = take(in, in.get() & 0xff).toString(US_ASCII);
        list.add(new Entry(name, take(in, in.getShort() & 0xffff)));
      }
    } catch (BufferUnderflowException e) {
      throw new ProtocolException("a list is cut off");
    }
    return List.copyOf(list);
  }

  private static ByteString take(ByteBuffer in, int size) {
    byte[] bytes = new byte[size];
    in.get(bytes);
    return ByteString.copyFrom(bytes);
  }
}
