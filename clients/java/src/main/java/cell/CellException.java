package cell;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A call failed. A handler throws it to send the status and the description to its caller. */
public final class CellException extends RuntimeException {
  // Marks travel as empty details, and say where an error comes from: see cell-protocol(7).
  static final Entry PASSED_ON = new Entry("cell-passed-on", ByteString.EMPTY);
  static final Entry SERVER_FAULT = new Entry("cell-server-fault", ByteString.EMPTY);
  private static final Entry PERMANENT = new Entry("cell-permanent", ByteString.EMPTY);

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
    return withEntry(new Entry(detail.getDescriptorForType().getFullName(), detail.toByteString()));
  }

  /** Returns a copy with a mark: a task or a subscriber that throws it is not retried. */
  public CellException permanent() {
    return withMark(PERMANENT);
  }

  /** Returns the details. Each has the full name of a message type, and the encoded message. */
  public List<Entry> details() {
    return detailsAndMarks().stream().filter(entry -> !entry.name().startsWith("cell-")).toList();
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

  List<Entry> detailsAndMarks() {
    return details == null ? List.of() : details;
  }

  CellException withMark(Entry mark) {
    return detailsAndMarks().contains(mark) ? this : withEntry(mark);
  }

  private CellException withEntry(Entry entry) {
    List<Entry> more = new ArrayList<>(detailsAndMarks());
    more.add(entry);
    return withDetails(Entry.size(more) > Entry.LIST_MAX ? details : List.copyOf(more));
  }

  CellException withDetails(List<Entry> all) {
    CellException copy = new CellException(status, description, getCause());
    copy.details = all;
    return copy;
  }
}
