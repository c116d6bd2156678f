package cell;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/** A client's connection to one instance of a cell. */
final class ClientConnection extends Connection {
  private final Dispatcher dispatcher;
  private final Map<Long, ClientCall> calls = new LinkedHashMap<>();
  private final Queue<ClientCall> unwrittenOneWays = new ArrayDeque<>();

  /** The server counts a cancelled call against its limit until it sends the terminal frame. */
  private final Set<Long> cancelled = new HashSet<>();

  private long lastId;
  private boolean retired;

  ClientConnection(Dispatcher dispatcher) {
    super(dispatcher.lock, Limits.CLIENT);
    this.dispatcher = dispatcher;
  }

  Collection<ClientCall> calls() {
    return calls.values();
  }

  boolean hasRoom() {
    return theirs != null && calls.size() + cancelled.size() < theirs.callsMax();
  }

  void start(ClientCall call) {
    calls.put(++lastId, call);
    if (call.isOneWay()) {
      unwrittenOneWays.add(call);
    }
    if (!call.isBlocking()) {
      reader.giveBack();
    }
    call.sendOn(this, lastId);
  }

  /** Lets the thread of a blocking call read its reply, if no other call is open. */
  void readFor(ClientCall call) {
    if (calls.size() == 1) {
      reader.readWhile(() -> call.connection() == this);
    }
    if (!calls.isEmpty()) {
      reader.giveBack();
    }
  }

  /** Tells the server that a call is not wanted, if it has seen any of the request. */
  void cancel(ClientCall call) {
    if (call.request != null && !outbox.withdraw(call.request) && !call.isOneWay()) {
      cancelled.add(call.id);
      call.send(Frame.CANCEL, 0, Frame.NO_BODY);
    }
    flushSoon();
  }

  void remove(ClientCall call) {
    calls.remove(call.id);
    assembler.drop(call.id);
    reader.wake();
    if (call.isOneWay()) {
      unwrittenOneWays.remove(call);
    }
    closeIfDrained();
  }

  @Override
  void onFrame(Frame frame, ByteBuffer body) throws ProtocolException {
    if (frame.kind() == Frame.GOAWAY) {
      onGoaway(frame, body);
      return;
    }
    frame.require(Long.compareUnsigned(frame.id(), lastId) <= 0, "unknown call");
    boolean terminal =
        switch (frame.kind()) {
          case Frame.REPLY, Frame.ERROR, Frame.END -> !frame.has(Frame.MORE);
          case Frame.ITEM, Frame.CREDIT, Frame.CONTEXT -> false;
          default -> throw frame.breach("a kind that only clients send");
        };
    ClientCall call = calls.get(frame.id());
    if (call != null) {
      call.onFrame(frame, body);
    }
    if (terminal && !cancelled.isEmpty()) {
      cancelled.remove(frame.id());
    }
  }

  @Override
  void afterWrite() {
    while (!unwrittenOneWays.isEmpty() && outbox.isWritten(unwrittenOneWays.peek().request)) {
      unwrittenOneWays.peek().finish(null);
    }
  }

  @Override
  void afterTurn() {
    dispatcher.dispatch();
  }

  @Override
  void onLost(Throwable cause) {
    CellException reason =
        dispatcher.failure(Status.UNAVAILABLE, "connection lost: " + cause.getMessage(), cause);
    if (cause instanceof ProtocolException) {
      failAll(reason);
    } else {
      retire(reason);
      loseAll(reason);
    }
  }

  private void onGoaway(Frame frame, ByteBuffer body) {
    CellException reason =
        frame.code() == 0
            ? null
            : new CellException(Status.forCode(frame.code()), ErrorText.decode(body));
    if (reason != null && frame.id() == 0) {
      failAll(reason.withMark(CellException.PASSED_ON).withMark(CellException.SERVER_FAULT));
      return;
    }
    CellException retiring = dispatcher.failure(Status.UNAVAILABLE, "the instance retires", null);
    retire(retiring);
    for (ClientCall call : List.copyOf(calls())) {
      if (Long.compareUnsigned(call.id, frame.id()) > 0 && !call.answered) {
        outbox.withdraw(call.request);
        dispatcher.retry(call, retiring);
      }
    }
    if (reason != null) {
      loseAll(reason);
    }
  }

  /** Waiting calls use up an attempt, so a server that takes none causes no endless loop. */
  private void retire(CellException reason) {
    dispatcher.retire(this).forEach(call -> dispatcher.retry(call, reason));
    retired = true;
    closeIfDrained();
  }

  /** Repeats the calls that cannot have run or may run twice. Fails the others. */
  private void loseAll(CellException reason) {
    for (ClientCall call : List.copyOf(calls())) {
      boolean mayHaveRun = outbox.isWritten(call.request);
      // Only one repeat after a loss: the call itself may be what kills its servers.
      boolean safe = !call.answered && (!mayHaveRun || (call.method.idempotent && !call.wasLost));
      call.wasLost |= mayHaveRun;
      if (safe && reason.status() == Status.UNAVAILABLE) {
        dispatcher.retry(call, reason);
      } else {
        call.finish(reason);
      }
    }
  }

  private void failAll(CellException reason) {
    dispatcher.retire(this).forEach(call -> call.finish(reason));
    List.copyOf(calls()).forEach(call -> call.finish(reason));
    retired = true;
    closeIfDrained();
  }

  private void closeIfDrained() {
    if (retired && calls.isEmpty()) {
      close();
      dispatcher.forget(this);
    }
  }
}
