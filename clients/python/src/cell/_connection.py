"""What both ends of a connection share: frames, fragments and credit. It does no I/O."""

import abc
from collections import deque
from collections.abc import Callable
from typing import ClassVar, Generic, TypeVar

from . import _wire as wire
from ._errors import Error, ResourceExhaustedError
from ._metadata import split_block
from ._wire import FRAGMENT_MAX, HEADER, HEADER_SIZE, Header, Limits, ProtocolError


class Call:
    """The state of one call, at either end."""

    id = 0
    is_done = False
    error: Error | None = None
    credit = 0  # bytes of items that we may send
    peer_credit = wire.WINDOW
    taken = 0  # bytes of items that the program took since our last credit frame

    def __init__(self, channel: int, deadline: float) -> None:
        self.channel = channel
        self.deadline = deadline
        self.inbox: deque[bytes] = deque()
        self.waiters: list[Callable[[], None]] = []

    def notify(self) -> None:
        """Wake everybody who waits for a change of this call."""
        for wake in self.waiters:
            wake()
        self.waiters.clear()


CallT = TypeVar("CallT", bound=Call)


def too_large(size: int, limit: int) -> Error:
    """Return the error for a message above the receiver's limit."""
    return ResourceExhaustedError(f"a message of {size} bytes, limit {limit}")


class Connection(abc.ABC, Generic[CallT]):
    """Turns received bytes into changes of calls, and collects the bytes to send in `output`.

    The fragments of a body are sent together, so at most one body of ours is unfinished.
    """

    LIMITS: ClassVar[Limits]
    PEER_KINDS: ClassVar[frozenset[int]]

    def __init__(self, preface: bytes = b"") -> None:
        self.output = bytearray(preface)
        self.calls: dict[int, CallT] = {}
        self.last_id = 0
        self.has_hello = False
        self.peer_takes_context = False
        self.peer = Limits(0, 0, 0)
        self._input = b""
        self._unfinished: dict[int, tuple[Header, bytearray]] = {}
        hello = wire.HELLO_BODY.pack(wire.VERSION, *self.LIMITS, 0, 0)
        self._send(wire.HELLO, 0, 0, hello + bytes([wire.OFFERS_CONTEXT]))

    def receive(self, data: bytes) -> None:
        """Handle bytes from the peer. Raises ProtocolError."""
        data = self._input + data
        start, size = 0, len(data)
        while size - start >= HEADER_SIZE:
            header = tuple.__new__(Header, HEADER.unpack_from(data, start))  # a faster _make()
            if header.length > FRAGMENT_MAX:
                raise ProtocolError(f"a frame of {header.length} bytes, limit {FRAGMENT_MAX}")
            end = start + HEADER_SIZE + header.length
            if end > size:
                break
            self._on_frame(header, data[start + HEADER_SIZE : end])
            start = end
        self._input = data[start:]

    def grant(self, call: CallT, item: bytes) -> None:
        """Give the peer credit for an item that the program took."""
        call.taken += len(item) + HEADER_SIZE
        if call.taken >= wire.WINDOW // 2 and not call.is_done:
            self._send(wire.CREDIT, call.channel, call.id, code=call.taken)
            call.peer_credit += call.taken
            call.taken = 0

    def send_item(self, call: CallT, item: bytes) -> None:
        """Send an item. The call must have credit."""
        call.credit -= len(item) + HEADER_SIZE
        self._send(wire.ITEM, call.channel, call.id, item)

    @abc.abstractmethod
    def _on_message(self, header: Header, records: bytes, message: bytes) -> None:
        """Handle a whole request or reply."""

    @abc.abstractmethod
    def _on_control(self, header: Header, body: bytes) -> None:
        """Handle a frame that carries no message."""

    @abc.abstractmethod
    def _on_excess(self, header: Header, error: Error) -> None:
        """End the call of a body that is beyond our limits."""

    @abc.abstractmethod
    def _on_item(self, call: CallT) -> None:
        """Raise ProtocolError unless the call may get an item."""

    def _send(
        self,
        kind: int,
        channel: int,
        call_id: int,
        body: bytes = b"",
        code: int = 0,
        flags: int = 0,
        timeout_ns: int = 0,
    ) -> None:
        total = len(body)
        rest = body if total <= FRAGMENT_MAX else memoryview(body)
        while len(rest) > FRAGMENT_MAX:
            self.output += HEADER.pack(
                FRAGMENT_MAX, channel, kind, flags | wire.MORE, call_id, code, total, timeout_ns
            )
            self.output += rest[:FRAGMENT_MAX]
            rest = rest[FRAGMENT_MAX:]
            flags = total = timeout_ns = 0
        self.output += HEADER.pack(
            len(rest), channel, kind, flags, call_id, code, total, timeout_ns
        )
        self.output += rest

    def _on_frame(self, header: Header, body: bytes) -> None:
        kind = header.kind
        if not self.has_hello:
            self._on_hello(header, body)
        elif kind not in self.PEER_KINDS:
            raise ProtocolError(f"an unexpected frame of kind {kind}")
        elif kind not in wire.MESSAGE_KINDS:
            self._check_control(header)
            self._on_control(header, body)
        elif header.flags & ~(wire.MORE | wire.IDEMPOTENT | wire.METADATA):
            raise ProtocolError(f"unexpected flags {header.flags:#x}")
        elif header.call_id in self._unfinished:
            self._on_fragment(header, body)
        elif self._accepts(header):
            self._on_first_fragment(header, body)

    def _on_hello(self, header: Header, body: bytes) -> None:
        if header.kind != wire.HELLO:
            raise ProtocolError("the first frame is not a hello")
        if header.call_id or header.flags or len(body) < wire.HELLO_BODY.size:
            raise ProtocolError("a malformed hello")
        version, *limits, _, _ = wire.HELLO_BODY.unpack_from(body)
        if version != wire.VERSION:
            raise ProtocolError(f"protocol version {version}, expected {wire.VERSION}")
        self.peer = Limits(*limits)
        offers = int.from_bytes(body[wire.HELLO_BODY.size :], "little")
        self.peer_takes_context = bool(offers & wire.OFFERS_CONTEXT)
        self.has_hello = True

    def _check_id(self, call_id: int) -> None:
        if not 0 < call_id <= self.last_id:
            raise ProtocolError(f"a frame for call {call_id}, which never began")

    def _check_control(self, header: Header) -> None:
        if header.flags or (header.length and header.kind in (wire.CANCEL, wire.CREDIT)):
            raise ProtocolError(f"a malformed frame of kind {header.kind}")
        if header.kind == wire.ERROR and not header.code:
            raise ProtocolError("an error with status 0")
        if header.kind != wire.GOAWAY:
            self._check_id(header.call_id)

    def _accepts(self, header: Header) -> bool:
        """Tell whether a frame starts a body that we want. Late frames are dropped."""
        self._check_id(header.call_id)
        call = self.calls.get(header.call_id)
        if call is not None and call.is_done:
            # The last frame of a reply still frees the place of a cancelled call.
            return header.kind == wire.REPLY and not header.flags & wire.MORE
        return call is not None

    def _on_first_fragment(self, header: Header, body: bytes) -> None:
        if not header.flags & wire.MORE:
            if header.total not in (header.length, 0):
                raise ProtocolError("fragments do not add up")
            self._on_body(header, body)
            return
        totals = [header.total, *(first.total for first, _ in self._unfinished.values())]
        if header.total > self.LIMITS.message_max:
            self._on_excess(header, too_large(header.total, self.LIMITS.message_max))
        elif len(totals) > wire.UNFINISHED_MAX or sum(totals) > wire.UNFINISHED_BYTES_MAX:
            self._on_excess(header, ResourceExhaustedError("too many unfinished messages"))
        else:
            self._unfinished[header.call_id] = header, bytearray()
            self._on_fragment(header, body)

    def _on_fragment(self, header: Header, body: bytes) -> None:
        first, received = self._unfinished[header.call_id]
        received += body
        missing = first.total - len(received)
        adds_up = (body and missing > 0) if header.flags & wire.MORE else missing == 0
        if not adds_up or header.kind != first.kind:
            raise ProtocolError("fragments do not add up")
        if not missing:
            del self._unfinished[header.call_id]
            self._on_body(first, bytes(received))

    def _on_body(self, header: Header, body: bytes) -> None:
        records, message = split_block(body) if header.flags & wire.METADATA else (b"", body)
        if header.kind != wire.ITEM:
            self._on_message(header, records, message)
            return
        call = self.calls[header.call_id]
        self._on_item(call)
        if call.peer_credit <= 0:
            raise ProtocolError("an item without credit")
        call.peer_credit -= len(body) + HEADER_SIZE
        call.taken += len(body) - len(message)
        call.inbox.append(message)
        call.notify()
