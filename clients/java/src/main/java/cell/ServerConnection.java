package cell;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The stream on which cell-host brings all calls. */
final class ServerConnection extends Connection {
  private static final long STOP_GRACE_NANOS = 1_000_000_000;
  private static final long QUICK_NANOS = 200_000;

  volatile boolean draining;

  private final Map<Long, Service.Route> routes;
  private final Scheduler scheduler;
  private final Map<Long, ServerCall> calls = new HashMap<>();
  private final Alarm alarm = new Alarm(lock, this::onAlarm);
  private final Condition stopping = lock.newCondition();
  private long lastId;
  private Throwable endCause;

  /** The call that the reading handler thread runs next. */
  private ServerCall kept;

  ServerConnection(Map<Long, Service.Route> routes, Scheduler scheduler) {
    super(new ReentrantLock(), Limits.SERVER);
    this.routes = routes;
    this.scheduler = scheduler;
  }

  void serve(Path socket) {
    lock.lock();
    try {
      open(socket);
      awaitEnd();
    } catch (IOException e) {
      throw new CellException(
          Status.UNAVAILABLE,
          "cannot connect to cell-host at " + socket + ": " + e.getMessage(),
          e);
    } catch (InterruptedException e) {
      close();
      onLost(e);
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  /** Tells all handlers that the cell drains. */
  void drain() {
    lock.lock();
    try {
      draining = true;
      calls.values().forEach(ServerCall::runDrainActions);
    } finally {
      lock.unlock();
    }
  }

  /** Forgets a call that has queued its terminal frame. */
  void remove(ServerCall call) {
    calls.remove(call.id);
    assembler.drop(call.id);
    flush(calls.isEmpty());
  }

  void onHandlerReturned(ServerCall call) {
    scheduler.release(call);
    if (endCause != null) {
      stopping.signal();
    }
  }

  @Override
  void onFrame(Frame frame, ByteBuffer body) throws ProtocolException {
    boolean request =
        switch (frame.kind()) {
          case Frame.REQUEST, Frame.ONE_WAY -> true;
          case Frame.ITEM, Frame.END, Frame.CREDIT, Frame.CANCEL -> false;
          default -> throw frame.breach("a kind that only servers send");
        };
    boolean isNew = Long.compareUnsigned(frame.id(), lastId) > 0;
    frame.require(request || !isNew, "unknown call");
    frame.require(!request || isNew || frame.total() == 0, "reused call id");
    ServerCall call = isNew ? begin(frame) : calls.get(frame.id());
    if (call == null) {
      return;
    }
    try {
      if (!request) {
        call.onFrame(frame, body);
      } else if (call.onRequest(frame, body)) {
        start(call);
      }
    } catch (CellException overLimit) {
      call.abort(overLimit);
    }
  }

  @Override
  void onLost(Throwable cause) {
    endCause = cause;
    alarm.clear();
    CellException reason = new CellException(Status.CANCELLED, "the cell stops");
    List.copyOf(calls.values()).forEach(call -> call.abort(reason));
    stopping.signal();
  }

  private ServerCall begin(Frame frame) {
    lastId = frame.id();
    Service.Route route = routes.get(Service.Route.key(frame.channel(), frame.code()));
    if (frame.kind() == Frame.ONE_WAY
        && (route == null || route.method().kind != Method.Kind.UNARY)) {
      return null;
    }
    if (route == null) {
      String hash = HexFormat.of().toHexDigits(frame.code());
      outbox.add(
          Frame.of(Frame.ERROR, frame.channel(), frame.id(), Status.UNIMPLEMENTED.code()),
          ErrorText.encode("no method " + hash + " on channel " + frame.channel()));
      return null;
    }
    ServerCall call = new ServerCall(this, route, frame);
    calls.put(frame.id(), call);
    alarm.ringBy(call.deadline);
    return call;
  }

  private void start(ServerCall call) {
    if (reader.isCurrentThread() && scheduler.isIdle() && scheduler.mayRunDirectly(call)) {
      scheduler.reserve(call);
      kept = call;
    } else {
      scheduler.submit(call, () -> runFrom(call));
      reader.wake();
    }
  }

  /** Runs a call, and then the following ones for as long as they are quick and come one by one. */
  private void runFrom(ServerCall first) {
    ServerCall call = first;
    while (call != null) {
      long start = Clock.now();
      call.run();
      boolean quick = Clock.now() - start < QUICK_NANOS;
      call = scheduler.mayRunDirectly(call) ? readNext(quick) : null;
    }
  }

  private ServerCall readNext(boolean quick) {
    lock.lock();
    try {
      if (quick && scheduler.isIdle()) {
        reader.readWhile(scheduler::isIdle);
      }
      ServerCall next = kept;
      kept = null;
      if (next == null || calls.size() > 1) {
        reader.giveBack();
      }
      return next;
    } finally {
      lock.unlock();
    }
  }

  private void onAlarm() {
    List.copyOf(calls.values()).forEach(call -> call.watchDeadline(alarm));
  }

  private void awaitEnd() throws InterruptedException {
    while (endCause == null) {
      stopping.await();
    }
    long left = STOP_GRACE_NANOS;
    while (left > 0 && !scheduler.isIdle()) {
      left = stopping.awaitNanos(left);
    }
    // A host that closes with unread bytes causes a reset instead of an end of file.
    if (endCause instanceof ProtocolException || !(endCause instanceof IOException)) {
      throw new CellException(
          Status.INTERNAL, "the connection to cell-host failed: " + endCause, endCause);
    }
  }
}
