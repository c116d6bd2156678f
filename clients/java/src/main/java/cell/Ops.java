package cell;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.StringValue;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The methods of ops.proto that cell-host passes on. Stock messages with the same encoding stand in
 * for generated ones.
 */
final class Ops {
  static final int CHANNEL = 2;
  private static final String NAME = "cell.ops.v1.Ops";
  private static final Map<String, Level> LEVELS =
      Map.of("err", Level.SEVERE, "warn", Level.WARNING, "info", Level.INFO, "debug", Level.FINE);

  // Field numbers.
  private static final int HEALTH_HEALTHY = 1;
  private static final int HEALTH_REASON = 2;
  private static final int SCHEMA_FILES = 1;
  private static final int SCHEMA_SERVICES = 3;

  volatile String healthReason = "";
  volatile Consumer<String> logLevelListener = Ops::setRootLevel;

  Service service(List<Service> served) {
    return new Service(NAME, ByteString.EMPTY)
        .unary(method("Ping", Empty.parser()), (ping, call) -> ping.getUnknownFields())
        .unary(method("Health", Empty.parser()), (empty, call) -> health())
        .unary(method("Schema", Empty.parser()), (empty, call) -> schema(served))
        .unary(method("Drain", Empty.parser()), (empty, call) -> drain())
        .unary(method("SetLogLevel", StringValue.parser()), this::onSetLogLevel);
  }

  private static <Q extends MessageLite> Method<Q, UnknownFieldSet> method(
      String name, Parser<Q> requests) {
    Parser<UnknownFieldSet> replies = UnknownFieldSet.getDefaultInstance().getParserForType();
    return new Method<>(NAME + "/" + name, Method.Kind.UNARY, CHANNEL, true, requests, replies);
  }

  private static UnknownFieldSet drain() {
    ServerCall.current().connection().drain();
    return UnknownFieldSet.getDefaultInstance();
  }

  private UnknownFieldSet health() {
    String reason = healthReason;
    return UnknownFieldSet.newBuilder()
        .mergeVarintField(HEALTH_HEALTHY, reason.isEmpty() ? 1 : 0)
        .mergeLengthDelimitedField(HEALTH_REASON, ByteString.copyFrom(ErrorText.encode(reason)))
        .build();
  }

  private static UnknownFieldSet schema(List<Service> served) {
    UnknownFieldSet.Builder report = UnknownFieldSet.newBuilder();
    ByteString files = ByteString.EMPTY;
    for (Service service : served) {
      files = files.concat(service.schema);
      report.mergeLengthDelimitedField(SCHEMA_SERVICES, ByteString.copyFromUtf8(service.fullName));
    }
    return report.mergeLengthDelimitedField(SCHEMA_FILES, files).build();
  }

  private UnknownFieldSet onSetLogLevel(StringValue spec, Call call) {
    setLogLevel(spec.getValue());
    return UnknownFieldSet.getDefaultInstance();
  }

  /** Passes on the plain level of a list such as "warn,db=debug". */
  void setLogLevel(String spec) {
    for (String item : spec.split(",")) {
      if (LEVELS.containsKey(item)) {
        logLevelListener.accept(item);
      }
    }
  }

  private static void setRootLevel(String name) {
    Level level = LEVELS.get(name);
    Logger root = Logger.getLogger("");
    root.setLevel(level);
    for (Handler handler : root.getHandlers()) {
      handler.setLevel(level);
    }
  }
}
