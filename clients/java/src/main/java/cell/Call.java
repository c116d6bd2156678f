package cell;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The call that a handler serves. Any thread may use it.
 *
 * <p>A call is cancelled when its caller gives up, its deadline passes or the cell stops. Its
 * streams, {@link #sleep} and the calls that the handler makes then throw {@link CellException}.
 * The thread is not interrupted, because that would close any file or socket channel that it is
 * using.
 */
public interface Call {
  /** Returns the process that made the call. */
  Caller caller();

  /** Returns on whose behalf the call is made, if the gateway says so. */
  Optional<String> principal();

  /** Returns the caller's trace context. */
  Optional<Trace> trace();

  /** Returns the key that marks repetitions of one call. */
  Optional<ByteString> idempotencyKey();

  /** Returns the caller's named values. The calls that the handler makes pass them on. */
  default List<Entry> values() {
    return List.of();
  }

  /** Returns the first value with this name, as text. */
  default Optional<String> value(String name) {
    return values().stream()
        .filter(entry -> entry.name().equals(name))
        .findFirst()
        .map(entry -> entry.value().toStringUtf8());
  }

  /** Returns the user whom the method's guard let in. */
  default Optional<String> user() {
    return value("cell-user");
  }

  /** Returns that user's name to show. */
  default Optional<String> userName() {
    return value("cell-user-name");
  }

  /** Returns that user's mail address, if it is verified. */
  default Optional<String> userEmail() {
    return value("cell-user-email");
  }

  /** Returns whether that user has this role or permission. */
  default boolean may(String grant) {
    return values().contains(new Entry("cell-grant", ByteString.copyFromUtf8(grant)));
  }

  /** Adds a header to the reply. Throws after the first item of a stream. */
  default void addHeader(String name, ByteString value) {}

  /** Adds a trailer to the reply. Trailers are sent at the end, also with an error. */
  default void addTrailer(String name, ByteString value) {}

  /** Returns the time until the deadline, if there is one. */
  Optional<Duration> timeLeft();

  /** Returns whether the answer is no longer wanted. */
  boolean isCancelled();

  /** Runs the action on another thread if the call is or becomes cancelled. */
  void onCancel(Runnable action);

  /** Returns whether the cell drains. The node waits for this call, so a long one should end. */
  default boolean isDraining() {
    return false;
  }

  /** Runs the action on another thread if the cell drains, or begins to during this call. */
  default void onDrain(Runnable action) {}

  /**
   * Waits for the duration.
   *
   * @throws CellException as soon as the call is cancelled
   */
  void sleep(Duration duration);
}
