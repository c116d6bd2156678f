package cell;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/** One run of a transaction or lock. Its steps and inner blocks take turns on one stream. */
final class Block {
  /** The fencing token of the innermost lock, or 0. */
  final long token;

  private final ClientCall stream;
  private final ReentrantLock turn = new ReentrantLock();
  private boolean hasEnded;

  private Block(ClientCall stream, long token) {
    this.stream = stream;
    this.token = token;
  }

  /** Runs the task in the block that the step enters, as often as the host asks. */
  static <T, E extends Exception> T around(Step step, Host.Task<T, E> task) throws E {
    Block outer = Scope.current().block();
    if (outer != null) {
      return outer.inTurn(() -> outer.repeat(step, outer.exchange(step), task));
    }
    Block none = new Block(Step.open("Block"), 0);
    try {
      return none.repeat(step, none.begin(step), task);
    } finally {
      none.stream.cancel();
    }
  }

  static Status statusOf(Throwable thrown) {
    return thrown instanceof CellException error ? error.status() : Status.INTERNAL;
  }

  Step.Result run(Step step) {
    return inTurn(() -> exchange(step));
  }

  /** Only this wait can be cancelled, as no lock is held yet. */
  private Step.Result begin(Step step) {
    ServerCall call = ServerCall.current();
    Step.Result entered;
    try {
      if (call != null) {
        call.adopt(stream);
      }
      entered = exchange(step);
    } finally {
      if (call != null) {
        call.disown(stream);
      }
    }
    stream.ignoresInterrupts = true;
    Scope.current().throwIfCancelled();
    return entered;
  }

  private <T, E extends Exception> T repeat(Step step, Step.Result entered, Host.Task<T, E> task)
      throws E {
    while (true) {
      Block inner = new Block(stream, entered.number() == 0 ? token : entered.number());
      T result;
      try {
        result = Scope.current().with(inner).run(task);
      } catch (Throwable thrown) {
        if (inner.leave(step, statusOf(thrown))) {
          continue;
        }
        throw thrown;
      }
      if (!inner.leave(step, Status.OK)) {
        return result;
      }
    }
  }

  /** Returns whether the task must run again. */
  private boolean leave(Step step, Status status) {
    turn.lock();
    try {
      hasEnded = true;
      return exchange(new Step(Step.Op.LEAVE).status(status)).number() != 0;
    } catch (CellException e) {
      // Another status means that the task's error may rest on torn reads.
      if (status == Status.OK || (step.op == Step.Op.ATOMIC && e.status() != status)) {
        throw e;
      }
      return false;
    } finally {
      turn.unlock();
    }
  }

  private <T, E extends Exception> T inTurn(Host.Task<T, E> task) throws E {
    ServerCall call = ServerCall.current();
    long deadline = call == null ? Clock.NEVER : call.deadline;
    try {
      if (!turn.tryLock(deadline - Clock.now(), TimeUnit.NANOSECONDS)) {
        throw new CellException(
            Status.DEADLINE_EXCEEDED, "another thread uses this transaction or lock");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CellException(Status.CANCELLED, "the thread is interrupted", e);
    }
    try {
      if (hasEnded) {
        throw new CellException(Status.FAILED_PRECONDITION, "the transaction or lock has ended")
            .withMark(CellException.SERVER_FAULT);
      }
      Scope.current().throwIfCancelled();
      return task.call();
    } finally {
      turn.unlock();
    }
  }

  private Step.Result exchange(Step step) {
    stream.sendItem(step.encode());
    return Step.receive(stream);
  }
}
