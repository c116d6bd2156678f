package cell;

import cell.Step.Op;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * The table of a message with the option (cell.db.table). {@link Server#serve} creates or migrates
 * it, or else its first use does.
 *
 * <p>A column of a key is an Integer, Long, Float, Double, Boolean, String, ByteString, Instant,
 * Timestamp, generated enum or null. A uint64 above {@link Long#MAX_VALUE} is a BigInteger.
 *
 * @param <M> the row
 */
public final class HostTable<M extends Message> {
  /** Some rows, and the next page's token, which is empty at the end. */
  public record Page<M>(List<M> rows, String token) {}

  /** Rows in the order of an index. Each method returns a changed copy. */
  public static final class Range {
    /** All rows, by their primary key. */
    public static final Range ALL = of("");

    final String index;
    final Object[] start;
    final Object[] end;
    final boolean isPrefix;
    final boolean isBackwards;

    private Range(String index, Object[] start, Object[] end, boolean prefix, boolean backwards) {
      this.index = index;
      this.start = start;
      this.end = end;
      this.isPrefix = prefix;
      this.isBackwards = backwards;
    }

    /** Returns all rows, by this index. */
    public static Range of(String index) {
      return new Range(index, new Object[0], new Object[0], false, false);
    }

    /** Begins with the rows that have these first columns. */
    public Range from(Object... columns) {
      return new Range(index, columns.clone(), end, false, isBackwards);
    }

    /** Ends after the rows that have these first columns. */
    public Range to(Object... columns) {
      return new Range(index, start, columns.clone(), isPrefix, isBackwards);
    }

    /** Takes the rows with these first columns. The last is the beginning of a text. */
    public Range prefix(Object... columns) {
      return new Range(index, columns.clone(), end, true, isBackwards);
    }

    /** Puts the last row first. */
    public Range backwards() {
      return new Range(index, start, end, isPrefix, true);
    }
  }

  private static final Queue<Message> UNDECLARED = new ConcurrentLinkedQueue<>();

  private final M example;

  /** Takes any row, such as {@code Note.getDefaultInstance()}. */
  public HostTable(M example) {
    this.example = example;
    UNDECLARED.add(example);
  }

  /** Returns a row by its primary key, or fails with NOT_FOUND. */
  public M get(Object... key) {
    return getBy("", key);
  }

  /** Returns a row by a unique index, or fails with NOT_FOUND. */
  public M getBy(String index, Object... key) {
    return step(Op.GET).name(index).values(key).run().parse(example).get(0);
  }

  /** Inserts or replaces a row. */
  public void put(M row) {
    step(Op.PUT).body(row.toByteString()).run();
  }

  /** Adds a row, and returns it with its defaults and serial numbers. */
  public M insert(M row) {
    return step(Op.INSERT).body(row.toByteString()).run().parse(example).get(0);
  }

  /** Replaces a row, or fails with NOT_FOUND. */
  public void update(M row) {
    step(Op.UPDATE).body(row.toByteString()).run();
  }

  /** Deletes a row, or fails with NOT_FOUND. */
  public void delete(Object... key) {
    step(Op.DELETE).values(key).run();
  }

  /** Adds to an integer at the commit. Increments do not conflict with each other. */
  public void increment(String column, long by, Object... key) {
    step(Op.INCREMENT).name(column).number(by).values(key).run();
  }

  /** Counts the rows of a range. */
  public long count(Range range) {
    return step(Op.COUNT).range(range).run().number();
  }

  /** Returns at most {@code limit} rows; 0 leaves that to the host. The first token is empty. */
  public Page<M> page(Range range, int limit, String token) {
    Step.Result result = step(Op.SCAN).range(range).number(limit).text(token).run();
    return new Page<>(result.parse(example), result.text());
  }

  /** Reads page after page. Use the stream up in the transaction or lock that made it. */
  public Stream<M> scan(Range range) {
    Scope scope = Scope.current();
    return Stream.iterate(
            page(range, 0, ""),
            Objects::nonNull,
            last -> last.token.isEmpty() ? null : scope.run(() -> page(range, 0, last.token)))
        .flatMap(page -> page.rows.stream());
  }

  /** Creates or migrates all new tables together, as they may refer to each other. */
  static synchronized void declare() {
    List<Message> rows = List.copyOf(UNDECLARED);
    List<Step> buckets = List.copyOf(HostBucket.UNDECLARED);
    if (!rows.isEmpty() || !buckets.isEmpty()) {
      buckets.forEach(Step::runAlone);
      Step step = new Step(Op.DECLARE);
      rows.forEach(step::type);
      step.runAlone();
      UNDECLARED.removeAll(rows);
      HostBucket.UNDECLARED.removeAll(buckets);
    }
  }

  private Step step(Op op) {
    declare();
    return new Step(op).type(example);
  }
}
