package cell;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/** The settings of a call. They are immutable: each {@code with} method returns a changed copy. */
public final class CallOptions {
  /**
   * Gives a unary call 30 seconds and a stream no limit. On a handler's thread, a call instead
   * inherits the handler's deadline, and also its cancellation, trace and values.
   */
  public static final CallOptions DEFAULT =
      new CallOptions(null, null, null, Map.of(), null, ServerCall::current);

  final Duration timeout;
  final byte[] trace;
  final byte[] idempotencyKey;
  final Map<String, List<ByteString>> values;
  final ReplyMetadata reply;
  final Supplier<ServerCall> parent;

  private CallOptions(
      Duration timeout,
      byte[] trace,
      byte[] idempotencyKey,
      Map<String, List<ByteString>> values,
      ReplyMetadata reply,
      Supplier<ServerCall> parent) {
    this.timeout = timeout;
    this.trace = trace;
    this.idempotencyKey = idempotencyKey;
    this.values = values;
    this.reply = reply;
    this.parent = parent;
  }

  /** Limits the whole call, with connecting and retries. It never extends an inherited deadline. */
  public CallOptions withTimeout(Duration timeout) {
    return new CallOptions(
        Objects.requireNonNull(timeout, "timeout"), trace, idempotencyKey, values, reply, parent);
  }

  /** Sends this trace context. */
  public CallOptions withTrace(Trace trace) {
    return new CallOptions(timeout, trace.encode(), idempotencyKey, values, reply, parent);
  }

  /** Sends a key of 1 to 64 bytes, by which the server can recognise a repeated call. */
  public CallOptions withIdempotencyKey(ByteString key) {
    if (key.isEmpty() || key.size() > Metadata.KEY_MAX) {
      throw new IllegalArgumentException("an idempotency key has 1 to 64 bytes, not " + key.size());
    }
    return new CallOptions(timeout, trace, key.toByteArray(), values, reply, parent);
  }

  /** Sends these values in place of all others with this name. None removes inherited ones. */
  public CallOptions withValue(String name, ByteString... given) {
    Map<String, List<ByteString>> all = new LinkedHashMap<>(values);
    all.put(name, List.of(given));
    return new CallOptions(timeout, trace, idempotencyKey, all, reply, parent);
  }

  /** Puts the reply's headers and trailers into {@code reply}, as they arrive. */
  public CallOptions withReply(ReplyMetadata reply) {
    return new CallOptions(timeout, trace, idempotencyKey, values, reply, parent);
  }

  /** Inherits from a handler's call. Use it on threads other than the handler's. */
  public CallOptions withParent(Call call) {
    if (!(call instanceof ServerCall served)) {
      throw new IllegalArgumentException("the parent must be a call that a handler received");
    }
    return new CallOptions(timeout, trace, idempotencyKey, values, reply, () -> served);
  }

  /** Inherits nothing, so that a cancelled handler can still clean up. */
  public CallOptions withoutParent() {
    return new CallOptions(timeout, trace, idempotencyKey, values, reply, () -> null);
  }

  /** Keeps this thread's parent, because an interceptor may go on in another thread. */
  CallOptions pinned() {
    ServerCall served = parent.get();
    return served == null ? withoutParent() : withParent(served);
  }

  /** Returns the encoded values of a call, or null if it has none. */
  byte[] encodeValues(ServerCall served) {
    List<Entry> all = served == null ? List.of() : served.values();
    if (!values.isEmpty()) {
      all = all.stream().filter(entry -> !values.containsKey(entry.name())).toList();
    }
    for (var named : values.entrySet()) {
      for (ByteString value : named.getValue()) {
        all = Entry.append(all, named.getKey(), value);
      }
    }
    return all.isEmpty() ? null : Entry.encode(all);
  }
}
