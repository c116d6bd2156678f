package cell;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Gives calls to handler threads, within limits. The connection's lock guards it. */
final class Scheduler {
  /** Requests may fill a quarter of the heap. */
  private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

  private final Executor handlers;
  private final int streamsMax;

  /** The host's watchdog must get its answer while every handler is busy. */
  private final Executor ops = new Workers("cell-ops", 1);

  private int calls;
  private int streams;
  private long bytes;

  Scheduler(Executor handlers, int streamsMax) {
    this.handlers = handlers;
    this.streamsMax = streamsMax;
  }

  /** Queues a call's handler, or throws RESOURCE_EXHAUSTED. */
  void submit(ServerCall call, Runnable task) {
    if (call.method.channel == Ops.CHANNEL) {
      ops.execute(task);
    } else {
      admit(call);
      try {
        handlers.execute(task);
      } catch (RejectedExecutionException e) {
        throw exhausted("the cell's executor takes no more calls");
      }
    }
    count(call, 1);
  }

  /** Returns whether the call may share a thread with a {@link DirectReader}. Needs no lock. */
  boolean mayRunDirectly(ServerCall call) {
    return handlers instanceof Workers && call.method.channel != Ops.CHANNEL && !call.isStream();
  }

  /** Counts a call that already has a thread. */
  void reserve(ServerCall call) {
    count(call, 1);
  }

  /** Notes that a handler has returned. A cancelled call counts until then. */
  void release(ServerCall call) {
    count(call, -1);
  }

  boolean isIdle() {
    return calls == 0;
  }

  private void admit(ServerCall call) {
    if (calls >= Limits.SERVER.callsMax() || bytes + call.requestSize > BYTES_MAX) {
      throw exhausted("the cell already holds " + calls + " requests of " + bytes + " bytes");
    }
    if (call.isStream() && streams >= streamsMax) {
      throw exhausted(streams + " streams are open; raise `tasks` in the cell's manifest");
    }
  }

  private void count(ServerCall call, int sign) {
    calls += sign;
    streams += call.isStream() ? sign : 0;
    bytes += (long) sign * call.requestSize;
  }

  private static CellException exhausted(String text) {
    return new CellException(Status.RESOURCE_EXHAUSTED, text).withMark(CellException.SERVER_FAULT);
  }
}
