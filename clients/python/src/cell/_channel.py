"""The calls to one cell: their queue, deadlines and repeats, and the sockets that carry them."""

import abc
import functools
import math
import random
import socket
from collections import OrderedDict
from collections.abc import Callable
from time import monotonic

from google.protobuf.empty_pb2 import Empty

from ._client_connection import ClientCall, ClientConnection, Outcome
from ._dial import READ_SIZE, Target
from ._errors import CancelledError, DeadlineExceededError, Error, UnavailableError
from ._method import Method
from ._wire import ONE_WAY, ProtocolError

# A call of this method is never sent. It succeeds when it could be.
CONNECT = Method("connect", Empty, Empty)

# libcell repeats a call at the same pace.
_REPEATS_MAX = 8
_PAUSE_MIN_S = 0.1
_PAUSE_MAX_S = 5.0
_REDIAL_S = 0.01

_jitter = random.SystemRandom()  # leaves the program's seeded generator alone


class Channel(abc.ABC):
    """Never waits and takes no lock: a subclass does both, and calls flush() after a change.

    New calls use the current connection. Older connections finish their calls after a goaway.
    """

    def __init__(self, target: Target) -> None:
        self._target = target
        self._calls: set[ClientCall] = set()
        self._queue: OrderedDict[ClientCall, None] = OrderedDict()
        self._paused: dict[ClientCall, float] = {}
        self._links: dict[int, tuple[socket.socket, ClientConnection]] = {}
        self._full: set[int] = set()  # sockets that take no more bytes for now
        self._current: ClientConnection | None = None
        # One timer serves all calls. It is often early, so a call rarely has to set it.
        self._timer_at = math.inf
        self._is_closed = False

    @abc.abstractmethod
    def post(self, action: Callable[[], None]) -> None:
        """Run an action soon. Safe in any thread, finalizer or signal handler."""

    @abc.abstractmethod
    def _watch(self, fd: int, *, writable: bool) -> None:
        """Call _read() when a socket is readable, and flush() when it is writable, if asked."""

    @abc.abstractmethod
    def _unwatch(self, fd: int) -> None:
        """Forget a socket."""

    @abc.abstractmethod
    def _arm_timer(self) -> None:
        """Call _on_timer() at `_timer_at`."""

    def start(self, call: ClientCall) -> None:
        """Queue a call."""
        if call.kind == ONE_WAY or call.method is CONNECT:
            self._catch_up()  # these get no answer that would reveal a goaway
        self._calls.add(call)
        self._queue[call] = None
        self._wake_by(call.deadline)
        if self._is_closed:
            self.close()
        elif call.scope:
            reason = call.scope._subscribe(call, functools.partial(self.cancel_soon, call))
            if reason:
                self._fail(call, reason)

    def send(self, call: ClientCall, item: bytes | None) -> None:
        """Queue an item of a stream, or None for its end."""
        self._catch_up()  # the server may have answered early
        if call.is_done or call.is_send_closed:
            return
        call.is_send_closed = item is None
        call.items.append(item)
        if call.connection:
            call.connection.send_items(call)

    def take(self, call: ClientCall) -> bytes | None:
        """Return the next item that has come, if any."""
        if not call.inbox:
            return None
        item = call.inbox.popleft()
        if call.connection:
            call.connection.grant(call, item)
        return item

    def cancel(self, call: ClientCall, reason: Error | None = None) -> None:
        """End a call, and drop its unread items."""
        reason = reason or CancelledError("the call was cancelled")
        if not call.is_done:
            self._fail(call, reason)
        if call.method.server_streams and call.inbox:
            call.error = reason
            call.inbox.clear()

    def cancel_soon(self, call: ClientCall, reason: Error | None = None) -> None:
        """Cancel a call through post()."""
        self.post(lambda: self.cancel(call, reason))

    def close(self) -> None:
        """Cancel all calls, and close all sockets for good."""
        self._is_closed = True
        self._reset(CancelledError("the client was closed"))

    def after_fork(self) -> None:
        """Drop the parent's calls. Its sockets and their watchers must stay untouched."""
        for sock, _ in self._links.values():
            sock.close()
        self._links.clear()
        for call in self._calls:
            call.waiters.clear()
            call.on_done = None
        self._reset(UnavailableError("the call belongs to the parent process"))

    def flush(self) -> None:
        """Start queued calls and write, until nothing more can be done without waiting."""
        while True:
            self._admit()
            for fd, (sock, connection) in tuple(self._links.items()):
                if connection.output:
                    self._write(fd, sock, connection)
                if connection.closing and all(c.is_done for c in connection.calls.values()):
                    self._disconnect(fd)
            current = self._current
            if not (self._queue and current and (current.closing or current.has_room())):
                return

    def _admit(self) -> None:
        current = self._current
        if current and current.closing:
            if not current.last_id:
                self._end_queued(*current.closing)  # or we might redial for ever
            current = self._current = None
        if current is None:
            if self._queue:
                self._dial()
            return
        while self._queue and current.has_room():
            call, _ = self._queue.popitem(last=False)
            if call.method is CONNECT:
                self._finish(call, None)
            elif (timeout_s := call.deadline - monotonic()) > 0:
                current.start(call, timeout_s)
            else:
                self._expire(call)

    def _dial(self) -> None:
        try:
            dialed = self._target.dial()
        except Error as error:
            self._end_queued(error, Outcome.FINAL)
            return
        if dialed is None:
            self._wake_by(monotonic() + _REDIAL_S)
            return
        sock, preface = dialed
        self._current = ClientConnection(self._target.cell, preface, self._on_end)
        self._links[sock.fileno()] = sock, self._current
        self._watch(sock.fileno(), writable=False)

    def _disconnect(self, fd: int) -> None:
        self._unwatch(fd)
        self._full.discard(fd)
        sock, _ = self._links.pop(fd)
        sock.close()

    def _write(self, fd: int, sock: socket.socket, connection: ClientConnection) -> None:
        try:
            connection.on_written(sock.send(connection.output, socket.MSG_NOSIGNAL))
        except BlockingIOError:
            pass
        except ConnectionError:
            while self._read(fd):  # answers or a refusal may have come first
                pass
            self._lose(connection)
        if bool(connection.output) != (fd in self._full):
            self._full ^= {fd}
            self._watch(fd, writable=fd in self._full)

    def _read(self, fd: int) -> bool:
        """Read from a socket once, and tell whether more may follow."""
        sock, connection = self._links[fd]
        try:
            if data := sock.recv(READ_SIZE):
                connection.receive(data)
                return True
            self._lose(connection)
        except BlockingIOError:
            pass
        except ConnectionError:
            self._lose(connection)
        except ProtocolError as error:
            text = f"cell '{self._target.cell}' broke the protocol: {error}"
            connection.lose(UnavailableError(text), Outcome.FINAL)
        return False

    def _lose(self, connection: ClientConnection) -> None:
        connection.lose(UnavailableError(f"the connection to cell '{self._target.cell}' was lost"))

    def _catch_up(self) -> None:
        for fd in self._links:
            self._read(fd)
        if monotonic() >= self._timer_at:
            self._on_timer()

    def _wake_by(self, when: float) -> None:
        if when < self._timer_at:
            self._timer_at = when
            self._arm_timer()

    def _on_timer(self) -> None:
        now = monotonic()
        for call in [call for call in self._calls if call.deadline <= now]:
            self._expire(call)
        for call in [call for call, until in self._paused.items() if until <= now]:
            del self._paused[call]
            self._queue[call] = None
        times = (self._paused.get(call, call.deadline) for call in self._calls)
        self._timer_at = min(times, default=math.inf)
        self._arm_timer()

    def _expire(self, call: ClientCall) -> None:
        text = f"{call.method.name}: cell '{self._target.cell}' did not answer in time"
        self._fail(call, DeadlineExceededError(text))

    def _fail(self, call: ClientCall, error: Error) -> None:
        self._queue.pop(call, None)
        self._paused.pop(call, None)
        if call.connection:
            call.connection.cancel(call, error)
        else:
            self._finish(call, error)

    def _end_queued(self, error: Error, outcome: Outcome) -> None:
        queue, self._queue = self._queue, OrderedDict()
        for call in queue:
            self._on_end(call, error, outcome)

    def _on_end(self, call: ClientCall, error: Error | None, outcome: Outcome) -> None:
        call.connection = None
        pause_s = _pause_before_repeat(call, error, outcome) if error else None
        if pause_s is None or (resume_at := monotonic() + pause_s) >= call.deadline:
            self._finish(call, error)
            return
        call.attempt += 1
        call.was_lost |= outcome is Outcome.LOST
        self._paused[call] = resume_at
        self._wake_by(resume_at)

    def _finish(self, call: ClientCall, error: Error | None) -> None:
        call.connection = None
        call.error = error
        call.is_done = True
        if call.scope:
            call.scope._unsubscribe(call)
        if call.on_done:
            call.on_done()
        call.notify()
        self._calls.discard(call)

    def _reset(self, error: Error) -> None:
        """Fail all calls and close all sockets. This works in any half-changed state."""
        self._current = None
        self._queue.clear()
        self._paused.clear()
        for fd in list(self._links):
            self._disconnect(fd)
        for call in list(self._calls):
            self._finish(call, error)


def _pause_before_repeat(call: ClientCall, error: Error, outcome: Outcome) -> float | None:
    """Return the seconds until the next attempt, or None if there must be none."""
    if not isinstance(error, UnavailableError) or call.is_acknowledged:
        return None
    if call.attempt == 0 and outcome in (Outcome.UNSEEN, Outcome.REFUSED):
        return 0
    # Only one repeat after a loss: the call itself may be what kills its servers.
    may_run_again = call.method.idempotent and not call.was_lost
    is_safe = outcome is Outcome.UNSEEN or (outcome is Outcome.LOST and may_run_again)
    if not is_safe or call.attempt == _REPEATS_MAX:
        return None
    return min(_PAUSE_MIN_S * (1 << call.attempt), _PAUSE_MAX_S) * _jitter.uniform(0.5, 1)
