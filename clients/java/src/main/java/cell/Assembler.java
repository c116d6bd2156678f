package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** Joins the fragments that arrive on one connection. */
final class Assembler {
  private static final int UNFINISHED_MAX = 8;

  /** The protocol's limit, or less in a small heap: a cell ends when its heap is full. */
  private static final long UNFINISHED_BYTES_MAX =
      Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 4);

  private record Partial(Frame first, ByteBuffer bytes) {}

  private final Limits limits;
  private final Map<Long, Partial> unfinished = new HashMap<>();
  private long unfinishedBytes;

  Assembler(Limits limits) {
    this.limits = limits;
  }

  /**
   * Returns the body that this frame completes, or null.
   *
   * @throws CellException if the body is over a limit; that ends only its call
   */
  Body add(Frame frame, ByteBuffer fragment) throws ProtocolException {
    Partial partial = unfinished.isEmpty() ? null : unfinished.get(frame.id());
    if (partial == null) {
      partial = begin(frame);
    } else {
      frame.require(frame.kind() == partial.first.kind() && frame.total() == 0, "unfinished body");
    }
    int missing = partial.bytes.remaining() - frame.length();
    frame.require(frame.has(Frame.MORE) ? missing > 0 : missing == 0, "fragments do not add up");
    byte[] bytes = partial.bytes.put(fragment).array();
    if (missing > 0) {
      return null;
    }
    drop(frame.id());
    return new Body(bytes, partial.first.has(Frame.METADATA) ? Metadata.check(bytes) : 0);
  }

  boolean isUnfinished(long id) {
    return !unfinished.isEmpty() && unfinished.containsKey(id);
  }

  void drop(long id) {
    if (isUnfinished(id)) {
      unfinishedBytes -= unfinished.remove(id).first.total();
    }
  }

  private Partial begin(Frame frame) {
    if (!frame.has(Frame.MORE)) {
      return new Partial(frame, ByteBuffer.allocate(frame.length()));
    }
    limits.checkSize(frame.total());
    if (unfinished.size() == UNFINISHED_MAX
        || unfinishedBytes + frame.total() > UNFINISHED_BYTES_MAX) {
      throw new CellException(
          Status.RESOURCE_EXHAUSTED,
          "no room for a body of %d bytes; %d others are arriving, limit %d bytes in all"
              .formatted(frame.total(), unfinished.size(), UNFINISHED_BYTES_MAX));
    }
    Partial partial = new Partial(frame, ByteBuffer.allocate((int) frame.total()));
    unfinished.put(frame.id(), partial);
    unfinishedBytes += frame.total();
    return partial;
  }
}
