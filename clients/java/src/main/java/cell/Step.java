package cell;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.ProtocolMessageEnum;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A request to cell-host. The contract is core/commands/cell-host/assist/assist.proto. */
final class Step {
  /** In the order of their numbers. */
  enum Op {
    NONE,
    DEFINE,
    DECLARE,
    GET,
    PUT,
    INSERT,
    UPDATE,
    DELETE,
    INCREMENT,
    SCAN,
    COUNT,
    QUERY,
    ATOMIC,
    MUTEX,
    LEADER,
    LEAVE,
    HELD,
    VALIDATE,
    PUBLISH,
    START_JOB,
    SPAN,
    ADD,
    OBSERVE,
    STOP,
    SEND_MAIL,
    EXEC,
    BUCKET,
    BLOB_STAT,
    BLOB_LIST,
    BLOB_DELETE,
    BLOB_CREATE,
    BLOB_OPEN,
    BLOB_WRITE,
    BLOB_READ
  }

  record Result(String text, List<ByteString> rows, long number) {
    /** Throws the error of a step that failed. */
    static Result of(UnknownFieldSet fields) {
      String text = ByteString.copyFrom(fields.getField(2).getLengthDelimitedList()).toStringUtf8();
      List<ByteString> rows = fields.getField(3).getLengthDelimitedList();
      int status = (int) varint(fields, 1);
      if (status == 0) {
        return new Result(text, rows, varint(fields, 4));
      }
      List<Entry> details = new ArrayList<>();
      for (int i = 0; i + 1 < rows.size(); i += 2) {
        details.add(new Entry(rows.get(i).toStringUtf8(), rows.get(i + 1)));
      }
      throw new CellException(Status.forCode(status), text).withDetails(List.copyOf(details));
    }

    private static long varint(UnknownFieldSet fields, int number) {
      List<Long> values = fields.getField(number).getVarintList();
      return values.isEmpty() ? 0 : values.get(0);
    }

    @SuppressWarnings("unchecked")
    <M extends Message> List<M> parse(M example) {
      List<M> parsed = new ArrayList<>();
      try {
        for (ByteString row : rows) {
          parsed.add((M) example.getParserForType().parseFrom(row));
        }
      } catch (InvalidProtocolBufferException e) {
        throw new CellException(Status.INTERNAL, "a row: " + e.getMessage(), e);
      }
      return parsed;
    }
  }

  private static final Method<?, UnknownFieldSet> RUN = method("Run", Method.Kind.UNARY);
  private static final CallOptions PATIENT =
      CallOptions.DEFAULT.withTimeout(ChronoUnit.FOREVER.getDuration());
  private static final CallOptions DETACHED = CallOptions.DEFAULT.withoutParent();
  private static final CallOptions HASTY = DETACHED.withTimeout(Duration.ofSeconds(5));

  /** Each method has a connection, so blocks that wait for a lock cannot hold up other steps. */
  private static final Map<String, Dispatcher> DISPATCHERS = new ConcurrentHashMap<>();

  private static final Map<FileDescriptor, Long> SCHEMAS = new HashMap<>();

  final Op op;
  private ByteString fields;

  Step(Op op) {
    this.op = op;
    fields = field(1, op.ordinal());
  }

  Step type(Message example) {
    var type = example.getDescriptorForType();
    return add(field(2, field(1, define(type.getFile())).concat(field(2, type.getFullName()))));
  }

  Step name(String name) {
    return add(field(3, name));
  }

  Step text(String text) {
    return add(field(4, text));
  }

  Step body(ByteString body) {
    return add(field(5, body));
  }

  Step number(long number) {
    return add(field(6, number));
  }

  Step values(Object... values) {
    return addValues(7, values);
  }

  Step to(Object... values) {
    return addValues(8, values);
  }

  Step range(HostTable.Range range) {
    name(range.index).values(range.start).to(range.end);
    return add(field(9, range.isPrefix)).add(field(10, range.isBackwards));
  }

  Step waits(boolean waits) {
    return add(field(11, !waits));
  }

  Step status(Status status) {
    return add(field(12, status.code()));
  }

  /** Runs the step in this thread's block, if it has one. */
  Result run() {
    Block block = Scope.current().block();
    return block == null ? runAlone() : block.run(this);
  }

  Result runAlone() {
    return Result.of(RUN.parseReply(start(RUN, Frame.REQUEST, encode(), PATIENT).awaitReply()));
  }

  /** Sends a step that may be lost. */
  void post() {
    try {
      start(RUN, Frame.ONE_WAY, encode(), HASTY).awaitReply();
    } catch (CellException e) {
      // Telemetry must not fail the program.
    }
  }

  /** Adds this thread's deadline and trace. */
  byte[] encode() {
    ServerCall call = ServerCall.current();
    long leftMs = call == null ? 0 : call.timeLeft().map(left -> left.toMillis() + 1).orElse(0L);
    Trace trace = Scope.current().trace();
    ByteString traced = trace == null ? ByteString.EMPTY : ByteString.copyFrom(trace.encode());
    return fields.concat(field(13, leftMs)).concat(field(14, traced)).toByteArray();
  }

  /** Begins a call that outlasts its handler: a lock must stay while its action runs. */
  static ClientCall open(String name) {
    return start(method(name, Method.Kind.BIDI_STREAM), Frame.REQUEST, Frame.NO_BODY, DETACHED);
  }

  static Result receive(ClientCall stream) {
    UnknownFieldSet result = stream.receive(RUN::parseReply);
    if (result == null) {
      throw new CellException(Status.ABORTED, "cell-host has ended the transaction or lock");
    }
    return Result.of(result);
  }

  private static Method<?, UnknownFieldSet> method(String name, Method.Kind kind) {
    var parser = UnknownFieldSet.getDefaultInstance().getParserForType();
    return new Method<>("cell.assist.v1.Assist/" + name, kind, Ops.CHANNEL, false, parser, parser);
  }

  private static ClientCall start(Method<?, ?> method, int kind, byte[] body, CallOptions options) {
    Dispatcher host = DISPATCHERS.computeIfAbsent(method.toString(), name -> newDispatcher());
    ClientCall call = ClientCall.create(host, method, kind, body, options);
    host.start(call);
    return call;
  }

  private static Dispatcher newDispatcher() {
    String directory = System.getenv("CELL_ASSIST_DIR");
    if (directory == null || directory.isEmpty()) {
      throw new CellException(
          Status.FAILED_PRECONDITION,
          "CELL_ASSIST_DIR is not set. Start this program with `cell run`, on a node that is not"
              + " older than this runtime.");
    }
    return new Dispatcher("host", Path.of(directory));
  }

  /** Returns the host's number of a file. The host gets each file once. */
  private static synchronized long define(FileDescriptor file) {
    if (!SCHEMAS.containsKey(file)) {
      var set = FileDescriptorSet.newBuilder();
      withImports(file, new LinkedHashSet<>()).forEach(each -> set.addFile(each.toProto()));
      SCHEMAS.put(file, new Step(Op.DEFINE).body(set.build().toByteString()).runAlone().number());
    }
    return SCHEMAS.get(file);
  }

  private static Set<FileDescriptor> withImports(FileDescriptor file, Set<FileDescriptor> found) {
    if (!found.contains(file)) {
      file.getDependencies().forEach(imported -> withImports(imported, found));
      found.add(file);
    }
    return found;
  }

  private Step add(ByteString field) {
    fields = fields.concat(field);
    return this;
  }

  private Step addValues(int number, Object[] values) {
    for (Object value : values) {
      add(field(number, value == null ? ByteString.EMPTY : encodeValue(value)));
    }
    return this;
  }

  private static ByteString encodeValue(Object value) {
    if (value instanceof Long || value instanceof Integer) {
      return field(1, ((Number) value).longValue());
    } else if (value instanceof ProtocolMessageEnum constant) {
      return field(1, constant.getNumber());
    } else if (value instanceof BigInteger big && big.signum() >= 0 && big.bitLength() <= 64) {
      return field(2, big.longValue());
    } else if (value instanceof Double || value instanceof Float) {
      long bits = Double.doubleToLongBits(((Number) value).doubleValue());
      return field(3, UnknownFieldSet.Field.newBuilder().addFixed64(bits));
    } else if (value instanceof String text) {
      return field(4, text);
    } else if (value instanceof ByteString data) {
      return field(5, data);
    } else if (value instanceof Boolean truth) {
      return field(6, truth);
    } else if (value instanceof Instant time) {
      return field(7, Math.multiplyExact(time.getEpochSecond(), 1_000_000) + time.getNano() / 1000);
    } else if (value instanceof Timestamp time) {
      return encodeValue(Instant.ofEpochSecond(time.getSeconds(), time.getNanos()));
    }
    throw new IllegalArgumentException(
        "this " + value.getClass().getSimpleName() + " is no key or parameter");
  }

  private static ByteString field(int number, boolean value) {
    return field(number, value ? 1 : 0);
  }

  private static ByteString field(int number, long value) {
    return field(number, UnknownFieldSet.Field.newBuilder().addVarint(value));
  }

  private static ByteString field(int number, String value) {
    return field(number, ByteString.copyFromUtf8(value));
  }

  private static ByteString field(int number, ByteString value) {
    return field(number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value));
  }

  private static ByteString field(int number, UnknownFieldSet.Field.Builder value) {
    return value.build().toByteString(number);
  }
}
