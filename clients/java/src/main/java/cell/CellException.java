package cell;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A call failed. A handler throws it to send the status and the description to its caller. */
public final class CellException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Status status;
  private final String description;
  private transient List<Entry> details;

  /** Creates a failure with any status but {@link Status#OK}. */
  public CellException(Status status, String description) {
    this(status, description, null);
  }

  /** Creates a failure with a cause. The cause stays in this process. */
  public CellException(Status status, String description, Throwable cause) {
    super(status + ": " + description, cause);
    if (status == Status.OK) {
      throw new IllegalArgumentException("a failure cannot have the status OK");
    }
    this.status = Objects.requireNonNull(status, "status");
    this.description = Objects.requireNonNullElse(description, "");
  }

  /** Returns the kind of failure, for programs. */
  public Status status() {
    return status;
  }

  /** Returns the reason, for people. */
  public String description() {
    return description;
  }

  /** Returns a copy with one more detail. It is left out if all would take more than 16 KiB. */
  public CellException withDetail(Message detail) {
    List<Entry> more = new ArrayList<>(details());
    more.add(new Entry(detail.getDescriptorForType().getFullName(), detail.toByteString()));
    return withDetails(Entry.size(more) > Entry.LIST_MAX ? details() : List.copyOf(more));
  }

  /** Returns the details. Each has the full name of a message type, and the encoded message. */
  public List<Entry> details() {
    return details == null ? List.of() : details;
  }

  /** Returns the first detail with the type of {@code example}, if it can be decoded. */
  @SuppressWarnings("unchecked")
  public <M extends Message> Optional<M> detail(M example) {
    for (Entry entry : details()) {
      if (entry.name().equals(example.getDescriptorForType().getFullName())) {
        try {
          return Optional.of((M) example.getParserForType().parseFrom(entry.value()));
        } catch (InvalidProtocolBufferException e) {
          break;
        }
      }
    }
    return Optional.empty();
  }

  /** Returns an equal failure with the stack trace of the current thread. */
  CellException copy() {
    return withDetails(details);
  }

  CellException withDetails(List<Entry> all) {
    CellException copy = new CellException(status, description, getCause());
    copy.details = all;
    return copy;
  }
}
