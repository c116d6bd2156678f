package cell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * The process that made a call, as the node identifies it.
 *
 * @param cell the name of the calling cell, or empty
 * @param node the name of its node, or empty for this node
 * @param instance the number of the calling instance
 * @param uid its user
 * @param outside whether it is a program that the node did not start
 * @param owner whether it owns the node
 * @param observer whether it may observe the node
 */
public record Caller(
    String cell,
    String node,
    long instance,
    long uid,
    boolean outside,
    boolean owner,
    boolean observer) {
  /** Bytes before the names. The last one is the length of the cell's name. */
  static final int FIXED_SIZE = 14;

  static Caller decode(byte[] bytes) {
    ByteBuffer in = Frame.wrap(bytes);
    long instance = in.getLong();
    long uid = Integer.toUnsignedLong(in.getInt());
    int flags = in.get();
    int nodeStart = FIXED_SIZE + (in.get() & 0xff);
    String cell = new String(bytes, FIXED_SIZE, nodeStart - FIXED_SIZE, UTF_8);
    String node = new String(bytes, nodeStart, bytes.length - nodeStart, UTF_8);
    return new Caller(
        cell, node, instance, uid, (flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0);
  }
}
