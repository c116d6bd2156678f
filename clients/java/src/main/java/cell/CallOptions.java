package cell;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;

/** The settings of a call. They are immutable: each {@code with} method returns a changed copy. */
public final class CallOptions {
  /**
   * Gives a unary call 30 seconds and a stream no limit. On a handler's thread, a call instead
   * inherits the handler's deadline, and also its cancellation and trace.
   */
  public static final CallOptions DEFAULT = new CallOptions(null, null, null, ServerCall::current);

  final Duration timeout;
  final byte[] trace;
  final byte[] idempotencyKey;
  final Supplier<ServerCall> parent;

  private CallOptions(
      Duration timeout, byte[] trace, byte[] idempotencyKey, Supplier<ServerCall> parent) {
    this.timeout = timeout;
    this.trace = trace;
    this.idempotencyKey = idempotencyKey;
    this.parent = parent;
  }

  /** Limits the whole call, with connecting and retries. It never extends an inherited deadline. */
  public CallOptions withTimeout(Duration timeout) {
    return new CallOptions(
        Objects.requireNonNull(timeout, "timeout"), trace, idempotencyKey, parent);
  }

  /** Sends this trace context. */
  public CallOptions withTrace(Trace trace) {
    return new CallOptions(timeout, trace.encode(), idempotencyKey, parent);
  }

  /** Sends a key of 1 to 64 bytes, by which the server can recognise a repeated call. */
  public CallOptions withIdempotencyKey(ByteString key) {
    if (key.isEmpty() || key.size() > Metadata.KEY_MAX) {
      throw new IllegalArgumentException("an idempotency key has 1 to 64 bytes, not " + key.size());
    }
    return new CallOptions(timeout, trace, key.toByteArray(), parent);
  }

  /** Inherits from a handler's call. Use it on threads other than the handler's. */
  public CallOptions withParent(Call call) {
    if (!(call instanceof ServerCall served)) {
      throw new IllegalArgumentException("the parent must be a call that a handler received");
    }
    return new CallOptions(timeout, trace, idempotencyKey, () -> served);
  }

  /** Inherits nothing, so that a cancelled handler can still clean up. */
  public CallOptions withoutParent() {
    return new CallOptions(timeout, trace, idempotencyKey, () -> null);
  }
}
