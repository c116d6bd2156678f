package cell;

import java.util.Objects;

/** A call failed. A handler throws it to send the status and the description to its caller. */
public final class CellException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Status status;
  private final String description;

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

  /** Returns an equal failure with the stack trace of the current thread. */
  CellException copy() {
    return new CellException(status, description, getCause());
  }
}
