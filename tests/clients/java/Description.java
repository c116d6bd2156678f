import static java.nio.charset.StandardCharsets.UTF_8;

import cells.conformance.Values;
import java.util.Collection;
import java.util.HexFormat;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The description of Values that conformance.proto specifies. */
final class Description {
  private Description() {}

  static String of(Values v) {
    return String.join(
        " ",
        Integer.toString(v.getFInt32()),
        Long.toString(v.getFInt64()),
        Integer.toUnsignedString(v.getFUint32()),
        Long.toUnsignedString(v.getFUint64()),
        Integer.toString(v.getFSint32()),
        Long.toString(v.getFSint64()),
        Integer.toUnsignedString(v.getFFixed32()),
        Long.toUnsignedString(v.getFFixed64()),
        Integer.toString(v.getFSfixed32()),
        Long.toString(v.getFSfixed64()),
        v.getFBool() ? "1" : "0",
        bits(v.getFFloat()),
        bits(v.getFDouble()),
        hex(v.getFString()),
        hex(v.getFBytes().toByteArray()),
        Integer.toString(v.getColorValue()),
        v.hasMaybeNumber() ? Integer.toString(v.getMaybeNumber()) : "-",
        v.hasMaybeText() ? hex(v.getMaybeText()) : "-",
        v.hasChild() ? nested(v.getChild()) : "-",
        list(v.getNumbersList(), Object::toString),
        list(v.getDoublesList(), Description::bits),
        list(v.getTextsList(), Description::hex),
        list(v.getColorsValueList(), Object::toString),
        list(v.getChildrenList(), Description::nested),
        list(
            v.getByNameMap().entrySet(),
            e -> hex(e.getKey()) + ":" + Long.toUnsignedString(e.getValue())),
        list(v.getByNumberMap().entrySet(), e -> e.getKey() + ":" + nested(e.getValue())),
        v.hasOneNumber() ? Long.toString(v.getOneNumber()) : "-",
        v.hasOneText() ? hex(v.getOneText()) : "-",
        v.hasOneChild() ? nested(v.getOneChild()) : "-");
  }

  private static String nested(Values values) {
    return "(" + of(values) + ")";
  }

  private static String bits(float x) {
    return Float.isNaN(x) ? "nan" : Integer.toUnsignedString(Float.floatToRawIntBits(x));
  }

  private static String bits(double x) {
    return Double.isNaN(x) ? "nan" : Long.toUnsignedString(Double.doubleToRawLongBits(x));
  }

  private static String hex(String text) {
    return hex(text.getBytes(UTF_8));
  }

  private static String hex(byte[] bytes) {
    return "x" + HexFormat.of().formatHex(bytes);
  }

  private static <T> String list(Collection<T> items, Function<T, String> describe) {
    return items.stream().map(describe).collect(Collectors.joining(",", "[", "]"));
  }
}
