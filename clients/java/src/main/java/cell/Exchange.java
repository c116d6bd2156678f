package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;

/**
 * The state that both ends of a call have: its outcome, and its streams with their credit. Methods
 * that the program's threads enter take the lock; the others expect it to be held.
 */
abstract class Exchange {
  final Lock lock;
  final Condition changed;
  final Method<?, ?> method;
  final long deadline;

  long id;
  boolean done;
  volatile CellException failure;

  /** Bytes of items that we may still send. One item may overdraw it. */
  long credit;

  /** Set for a stream that holds locks, because its end would release them. */
  volatile boolean ignoresInterrupts;

  private final Queue<Body> inbox;
  private boolean inboxEnded;
  private long peerCredit;
  private int consumed;

  Exchange(Lock lock, Method<?, ?> method, long deadline) {
    this.lock = lock;
    this.changed = lock.newCondition();
    this.method = method;
    this.deadline = deadline;
    this.inbox = isStream() ? new ArrayDeque<>() : null;
  }

  abstract Connection connection();

  /** Ends the call from this side and tells the peer, unless it has ended. Takes the lock. */
  abstract void abort(CellException reason);

  final boolean isStream() {
    return method.kind != Method.Kind.UNARY;
  }

  final void begin(long callId) {
    id = callId;
    credit = connection().theirs.window();
    peerCredit = connection().ours.window();
  }

  final void send(int kind, int code, byte[] body) {
    connection().outbox.add(Frame.of(kind, method.channel, id, code), body);
    connection().flushSoon();
  }

  final void spendCredit(byte[] item) {
    connection().theirs.checkOwnSize(item.length);
    credit -= Frame.HEADER_SIZE + item.length;
    send(Frame.ITEM, 0, item);
  }

  final void onCredit(Frame frame) throws ProtocolException {
    frame.require(isStream(), "credit without a stream");
    credit += Integer.toUnsignedLong(frame.code());
    changed.signalAll();
  }

  final void onItem(Frame frame, ByteBuffer fragment) throws ProtocolException {
    frame.require(isStream() && !inboxEnded, "item without an open stream");
    frame.require(peerCredit > 0, "item without credit");
    Body item = connection().assembler.add(frame, fragment);
    if (item != null) {
      peerCredit -= Frame.HEADER_SIZE + item.size();
      inbox.add(item);
      changed.signalAll();
    }
  }

  final void onEnd(Frame frame) throws ProtocolException {
    frame.require(isStream(), "end without a stream");
    frame.require(!connection().assembler.isUnfinished(id), "unfinished body");
    inboxEnded = true;
    changed.signalAll();
  }

  final void discardItems() {
    if (inbox != null) {
      inbox.clear();
    }
  }

  /** Waits for the next item and parses it outside the lock. Returns null at the end. */
  final <T> T receive(Function<Body, T> parser) {
    Body item = takeItem();
    try {
      return item == null ? null : parser.apply(item);
    } catch (CellException e) {
      abort(e);
      throw e;
    }
  }

  /** Waits for a change. An interrupt cancels the call and stays set. */
  final void await() {
    if (ignoresInterrupts) {
      changed.awaitUninterruptibly();
      return;
    }
    try {
      changed.await();
    } catch (InterruptedException e) {
      onInterrupt(e);
    }
  }

  final void onInterrupt(InterruptedException cause) {
    abort(new CellException(Status.CANCELLED, method + ": interrupted", cause));
    Thread.currentThread().interrupt();
  }

  final void throwIfFailed() {
    if (failure != null) {
      throw failure.copy();
    }
  }

  /** Ends the call if its time is up. Otherwise the alarm rings by then. */
  final void watchDeadline(Alarm alarm) {
    if (deadline <= Clock.now()) {
      abort(new CellException(Status.DEADLINE_EXCEEDED, method + ": no answer in time"));
    } else {
      alarm.ringBy(deadline);
    }
  }

  private Body takeItem() {
    lock.lock();
    try {
      while (inbox.isEmpty() && !inboxEnded && !done) {
        await();
      }
      Body item = inbox.poll();
      if (item == null) {
        throwIfFailed();
      } else if (!inboxEnded && !done) {
        grant(Frame.HEADER_SIZE + item.size());
      }
      return item;
    } finally {
      lock.unlock();
    }
  }

  private void grant(int cost) {
    consumed += cost;
    if (consumed >= connection().ours.window() / 2) {
      send(Frame.CREDIT, consumed, Frame.NO_BODY);
      peerCredit += consumed;
      consumed = 0;
    }
  }
}
