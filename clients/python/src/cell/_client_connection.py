"""The client's end of one connection. It does no I/O."""

import enum
from collections import deque
from collections.abc import Callable, Sequence

from . import _wire as wire
from ._connection import Call, Connection, too_large
from ._entries import Entry, decode_entries
from ._errors import PASSED_ON, SERVER_FAULT, Error, UnavailableError
from ._metadata import ReplyMetadata, drop_values
from ._method import AnyMethod
from ._scope import CancelScope
from ._wire import Header, ProtocolError

# Calls wait in their queue, where they can expire, while this much is unwritten.
_OUTPUT_MAX = 256 << 10
# A timeout of a century or more is sent as none.
_FOREVER_S = 100 * 365 * 86400


class Outcome(enum.Enum):
    """What became of an attempt. This decides whether the call may be repeated."""

    FINAL = enum.auto()
    REFUSED = enum.auto()  # the node refused the connection
    UNSEEN = enum.auto()  # the server never took the call
    LOST = enum.auto()  # the server may have carried it out


class ClientCall(Call):
    """A call through all its attempts."""

    kind = wire.REQUEST
    flags = 0
    values_size = 0
    reply: ReplyMetadata | None = None
    details: Sequence[Entry] = ()  # these two are for the error that follows
    text = ""
    attempt = 0
    was_lost = False  # an earlier attempt ended as LOST
    connection: "ClientConnection | None" = None
    scope: CancelScope | None = None
    on_done: Callable[[], object] | None = None
    is_acknowledged = False  # the server sent an item or credit
    is_send_closed = False
    items_sent = 0
    # The offsets in the connection's output after the request, and after the latest frame.
    request_end = output_end = 0

    def __init__(self, method: AnyMethod, request: bytes, deadline: float) -> None:
        super().__init__(method.channel, deadline)
        self.method = method
        self.request = request
        # None ends the items. Sent ones stay for a repeat until the call is acknowledged.
        self.items: list[bytes | None] = []

    def has_ended(self) -> bool:
        """Tell whether the call has its result."""
        return self.is_done

    def is_readable(self) -> bool:
        """Tell whether a response or the end has come."""
        return self.is_done or bool(self.inbox)

    def is_flushed(self) -> bool:
        """Tell whether nothing of the call waits to be written."""
        return self.is_done or (
            self.connection is not None
            and self.items_sent == len(self.items)
            and self.connection.written >= self.output_end
        )


class ClientConnection(Connection[ClientCall]):
    """Sends calls, and reports the end of each attempt to `on_end`.

    A cancelled call stays in `calls` until its terminal frame, as the server still counts it.
    """

    LIMITS = wire.Limits(wire.MESSAGE_MAX, 1024, wire.WINDOW)
    PEER_KINDS = frozenset(
        {wire.REPLY, wire.ERROR, wire.ITEM, wire.END, wire.CREDIT, wire.GOAWAY, wire.CONTEXT}
    )

    def __init__(
        self, cell: str, preface: bytes, on_end: Callable[[ClientCall, Error | None, Outcome], None]
    ) -> None:
        super().__init__(preface)
        self.written = 0
        # Why the connection takes no more calls.
        self.closing: tuple[Error, Outcome] | None = None
        self._cell = cell
        self._on_end = on_end
        self._unwritten: deque[tuple[int, ClientCall]] = deque()

    def has_room(self) -> bool:
        """Tell whether a call can start now. None can before the server's hello."""
        return len(self.calls) < self.peer.calls_max and len(self.output) < _OUTPUT_MAX

    def start(self, call: ClientCall, timeout_s: float) -> None:
        """Send a call's request, and the items that it has so far."""
        method, request = call.method, call.request
        if call.values_size and not self.peer_takes_context:
            request = drop_values(request, call.values_size)
        if len(request) > self.peer.message_max:
            self._on_end(call, too_large(len(request), self.peer.message_max), Outcome.FINAL)
            return
        call.id = self.last_id = self.last_id + 1
        call.connection = self
        call.details, call.text = (), ""
        self.calls[call.id] = call
        is_one_way = call.kind == wire.ONE_WAY
        flags = call.flags | (wire.IDEMPOTENT if method.idempotent else 0)
        timeout_ns = 0 if is_one_way or timeout_s >= _FOREVER_S else int(timeout_s * 1e9) or 1
        self._send(call.kind, call.channel, call.id, request, method.code, flags, timeout_ns)
        call.request_end = self.written + len(self.output)
        if is_one_way or method.client_streams or method.server_streams:
            call.credit, call.items_sent = self.peer.window, 0
            self.send_items(call)

    def send_items(self, call: ClientCall) -> None:
        """Send the items that the call has credit for, and notify it once they are written."""
        for item in call.items[call.items_sent :]:
            if item is None:
                self._send(wire.END, call.channel, call.id)
            elif len(item) > self.peer.message_max:
                self.cancel(call, too_large(len(item), self.peer.message_max))
                return
            elif call.credit > 0:
                self.send_item(call, item)
            else:
                break
            call.items_sent += 1
        if call.is_acknowledged:
            del call.items[: call.items_sent]
            call.items_sent = 0
        call.output_end = self.written + len(self.output)
        self._unwritten.append((call.output_end, call))

    def cancel(self, call: ClientCall, error: Error) -> None:
        """End a call now, and tell the server."""
        if call.kind == wire.REQUEST:
            self._send(wire.CANCEL, call.channel, call.id)
        self._unfinished.pop(call.id, None)
        self._on_end(call, error, Outcome.FINAL)

    def on_written(self, size: int) -> None:
        """Drop the bytes of `output` that the socket took."""
        del self.output[:size]
        self.written += size
        while self._unwritten and self._unwritten[0][0] <= self.written:
            _, call = self._unwritten.popleft()
            if call.kind == wire.ONE_WAY and self.calls.get(call.id) is call:
                self._end(call, None)
            call.notify()

    def lose(self, error: Error, outcome: Outcome = Outcome.LOST) -> None:
        """End all calls, because no answer will come."""
        is_lost = outcome is Outcome.LOST
        self.closing = self.closing or (error, Outcome.UNSEEN if is_lost else outcome)
        self.output.clear()
        for call in list(self.calls.values()):
            is_unseen = is_lost and self.written < call.request_end
            self._end(call, error, Outcome.UNSEEN if is_unseen else outcome)

    def _end(self, call: ClientCall, error: Error | None, outcome: Outcome = Outcome.FINAL) -> None:
        del self.calls[call.id]
        self._unfinished.pop(call.id, None)
        if not call.is_done:
            self._on_end(call, error, outcome)

    def _on_message(self, header: Header, records: bytes, message: bytes) -> None:
        call = self.calls[header.call_id]
        if call.method.server_streams:
            raise ProtocolError(f"a single reply to {call.method.name}, which streams")
        if not call.is_done:
            call.inbox.append(message)
        self._end(call, None)

    def _on_item(self, call: ClientCall) -> None:
        if not call.method.server_streams:
            raise ProtocolError(f"a stream from {call.method.name}, which has a single reply")
        call.is_acknowledged = True

    def _on_excess(self, header: Header, error: Error) -> None:
        self.cancel(self.calls[header.call_id], error)

    def _on_control(self, header: Header, body: bytes) -> None:
        if header.kind == wire.GOAWAY:
            self._on_goaway(header.call_id, _error_of(header, body))
        elif (call := self.calls.get(header.call_id)) is None:
            return
        elif header.kind == wire.CREDIT:
            self._on_credit(call, header.code)
        elif header.kind == wire.CONTEXT:
            _on_part(call, header.code, body)
        elif header.code or call.method.server_streams:
            if error := _error_of(header, body, call.text):
                error._with_entries(*call.details, PASSED_ON)
            self._end(call, error)
        else:
            raise ProtocolError(f"{call.method.name} ended without a reply")

    def _on_credit(self, call: ClientCall, credit: int) -> None:
        if not call.method.client_streams:
            raise ProtocolError(f"credit for {call.method.name}, which takes no stream")
        call.credit += credit
        call.is_acknowledged = True
        if not call.is_done:
            self.send_items(call)

    def _on_goaway(self, last_id: int, error: Error | None) -> None:
        if error:
            error._with_entries(PASSED_ON, SERVER_FAULT)
        if error and not last_id:
            self.lose(error, Outcome.REFUSED)
            return
        self.closing = UnavailableError(f"cell '{self._cell}' is stopping"), Outcome.UNSEEN
        for call in [call for call in self.calls.values() if call.id > last_id]:
            self._end(call, *self.closing)
        if error:
            self.lose(error)


def _on_part(call: ClientCall, part: int, body: bytes) -> None:
    if part == wire.TEXT:
        call.text = wire.decode_error_text(body, wire.LIST_MAX)
    elif part == wire.DETAILS:
        call.details = decode_entries(body)
    elif call.reply and not call.is_done:
        if part == wire.HEADERS:
            call.reply.headers = decode_entries(body)
        elif part == wire.TRAILERS:
            call.reply.trailers = decode_entries(body)


def _error_of(header: Header, body: bytes, long_text: str = "") -> Error | None:
    if not header.code:
        return None
    return Error.from_status(header.code, long_text or wire.decode_error_text(body))
