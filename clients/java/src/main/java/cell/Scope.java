package cell;

import java.util.concurrent.atomic.AtomicLong;

/** A thread's steps inherit this, and {@code call} cancels them. Each part may be null. */
record Scope(ServerCall call, Block block, Trace trace, String user, AtomicLong streamed) {
  private static final ThreadLocal<Scope> ENTERED = new ThreadLocal<>();

  static Scope current() {
    Scope entered = ENTERED.get();
    if (entered != null) {
      return entered;
    }
    ServerCall call = ServerCall.current();
    return call == null
        ? new Scope(null, null, null, null, null)
        : new Scope(call, null, call.trace().orElse(null), call.user().orElse(null), call.streamed);
  }

  /** Returns the trace that a call with this parent inherits, or null. */
  static byte[] inheritedTrace(ServerCall parent) {
    Scope entered = ENTERED.get();
    if (entered != null && entered.call == parent && entered.trace != null) {
      return entered.trace.encode();
    }
    return parent == null ? null : parent.encodedTrace();
  }

  Scope with(Block inner) {
    return new Scope(call, inner, trace, user, streamed);
  }

  Scope with(Trace span) {
    return new Scope(call, block, span, user, streamed);
  }

  Scope shielded() {
    return new Scope(null, block, trace, user, streamed);
  }

  <T, E extends Exception> T run(Host.Task<T, E> task) throws E {
    Scope outer = ENTERED.get();
    ServerCall served = ServerCall.current();
    ENTERED.set(this);
    ServerCall.CURRENT.set(call);
    try {
      return task.call();
    } finally {
      ENTERED.set(outer);
      ServerCall.CURRENT.set(served);
    }
  }

  void throwIfCancelled() {
    if (call != null) {
      call.throwIfFailed();
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new CellException(Status.CANCELLED, "the thread is interrupted");
    }
  }
}
