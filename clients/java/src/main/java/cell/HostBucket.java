package cell;

import cell.Step.Op;
import com.google.protobuf.ByteString;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Files under names; see blob-macros(7). Make each bucket before the server starts. In a
 * transaction, {@link #put} and {@link #delete} commit with the rows.
 */
public final class HostBucket {
  /** An object. Only {@link HostBucket#get} fills in its data. */
  public record Blob(
      String name, String type, String sha256, long size, Instant stored, ByteString data) {}

  /** Some objects, and {@code after} for the next page, which is empty at the end. */
  public record Page(List<Blob> objects, String next) {}

  static final Queue<Step> UNDECLARED = new ConcurrentLinkedQueue<>();

  private static final int PART_BYTES = 128 << 10;

  /** The texts of one object in a result. */
  private static final int TEXTS = 5;

  private final String bucket;

  /** Makes a bucket without a limit, which only this program can use. */
  public HostBucket(String name) {
    this(name, 0, List.of(), List.of());
  }

  /** Takes the size of the largest object, or 0, and the other cells that may use the bucket. */
  public HostBucket(String name, long maxBytes, List<String> readers, List<String> writers) {
    this(
        name, new Step(Op.BUCKET).number(maxBytes).values(readers.toArray()).to(writers.toArray()));
  }

  private HostBucket(String name, Step declaration) {
    bucket = name;
    UNDECLARED.add(declaration.name(name));
  }

  /** Returns the bucket that another program shares. */
  public static HostBucket of(String program, String name) {
    return new HostBucket(name, new Step(Op.BUCKET).text(program));
  }

  /** Stores an object, or replaces it. An empty type means application/octet-stream. */
  public void put(String name, ByteString data, String type) {
    Block.around(step(Op.BLOB_CREATE, name, type), () -> write(data));
  }

  /** Returns an object with its data, or fails with NOT_FOUND. */
  public Blob get(String name) {
    return get(name, 0, 0);
  }

  /** Does the same for at most {@code length} bytes from an offset on. The length 0 means all. */
  public Blob get(String name, long offset, long length) {
    return Block.around(step(Op.BLOB_OPEN, name, offset, length), HostBucket::read);
  }

  /** Returns an object without its data, or fails with NOT_FOUND. */
  public Blob stat(String name) {
    return blobOf(step(Op.BLOB_STAT, name).run().rows(), ByteString.EMPTY);
  }

  /** Returns up to 1,000 objects whose names begin with the prefix. Both texts may be empty. */
  public Page list(String prefix, String after) {
    Step.Result result = step(Op.BLOB_LIST, prefix, after).run();
    List<Blob> objects = new ArrayList<>();
    for (int at = 0; at < result.rows().size(); at += TEXTS) {
      objects.add(blobOf(result.rows().subList(at, at + TEXTS), ByteString.EMPTY));
    }
    return new Page(objects, result.text());
  }

  /** Deletes an object, if it exists. */
  public void delete(String name) {
    step(Op.BLOB_DELETE, name).run();
  }

  private Step step(Op op, String name, Object... values) {
    HostTable.declare();
    return new Step(op).name(bucket).text(name).values(values);
  }

  private static Void write(ByteString data) {
    ByteString rest = data;
    while (!rest.isEmpty()) {
      int length = Math.min(rest.size(), PART_BYTES);
      new Step(Op.BLOB_WRITE).body(rest.substring(0, length)).run();
      rest = rest.substring(length);
    }
    return null;
  }

  private static Blob read() {
    List<ByteString> parts = new ArrayList<>();
    while (true) {
      List<ByteString> rows = new Step(Op.BLOB_READ).run().rows();
      if (rows.size() == TEXTS) {
        return blobOf(rows, ByteString.copyFrom(parts));
      }
      parts.add(rows.get(TEXTS));
    }
  }

  private static Blob blobOf(List<ByteString> rows, ByteString data) {
    List<String> texts = rows.stream().map(ByteString::toStringUtf8).toList();
    long size = Long.parseLong(texts.get(3));
    Instant stored = Instant.EPOCH.plus(Long.parseLong(texts.get(4)), ChronoUnit.MICROS);
    return new Blob(texts.get(0), texts.get(1), texts.get(2), size, stored, data);
  }
}
