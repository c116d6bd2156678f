"""The server's end of the connection to cell-host. It does no I/O."""

import contextlib
from collections.abc import Callable

from . import _wire as wire
from ._connection import Call, Connection
from ._context import Context
from ._entries import encode_entries
from ._errors import CancelledError, Error
from ._method import AnyMethod
from ._wire import Header, ProtocolError


class ServerCall(Call):
    """A call that a handler serves."""

    has_all_items = False

    def __init__(self, method: AnyMethod, header: Header, request: bytes, context: Context) -> None:
        super().__init__(header.channel, context._scope._deadline)
        self.id = header.call_id
        self.header = header
        self.method = method
        self.request = request
        self.context = context

    def is_readable(self) -> bool:
        """Tell whether a request or the end has come."""
        return self.is_done or self.has_all_items or bool(self.inbox)

    def is_writable(self) -> bool:
        """Tell whether a response can be sent, or never will be."""
        return self.is_done or self.credit > 0


class ServerConnection(Connection[ServerCall]):
    """Passes on requests with their metadata records, and calls that must be cancelled."""

    # The host adds the caller to the metadata of the largest message.
    LIMITS = wire.Limits(wire.MESSAGE_MAX + 1024, 65536, wire.WINDOW)
    PEER_KINDS = frozenset(
        {wire.REQUEST, wire.ONE_WAY, wire.ITEM, wire.END, wire.CANCEL, wire.CREDIT}
    )

    def __init__(
        self,
        on_request: Callable[[Header, bytes, bytes], None],
        on_cancel: Callable[[ServerCall, Error], None],
    ) -> None:
        super().__init__()
        self._on_request = on_request
        self._on_cancel = on_cancel

    def accept(self, call: ServerCall) -> None:
        """Keep a call until finish()."""
        call.credit = self.peer.window
        self.calls[call.id] = call

    def answer(self, request: Header, result: bytes | Error | None) -> None:
        """Send a terminal frame: a reply, an error, or for None the end of a stream."""
        if request.kind == wire.ONE_WAY:
            return
        if isinstance(result, bytes):
            self._send(wire.REPLY, request.channel, request.call_id, result)
        elif result is None:
            self._send(wire.END, request.channel, request.call_id)
        else:
            text = wire.encode_error_text(result.message)
            self._send(wire.ERROR, request.channel, request.call_id, text, result.status)

    def finish(self, call: ServerCall, result: bytes | Error | None) -> None:
        """Answer a call, unless it has ended."""
        if call.is_done:
            return
        call.is_done = True
        del self.calls[call.id]
        self._unfinished.pop(call.id, None)
        self._send_headers(call)
        self._send_part(call, wire.TRAILERS, call.context._trailers)
        if isinstance(result, Error):
            self._send_details(call, result)
        self.answer(call.header, result)
        call.notify()

    def send_item(self, call: ServerCall, item: bytes) -> None:
        """Send an item, after the headers."""
        self._send_headers(call)
        super().send_item(call, item)

    def _send_headers(self, call: ServerCall) -> None:
        self._send_part(call, wire.HEADERS, call.context._headers)
        call.context._headers = None

    def _send_details(self, call: ServerCall, error: Error) -> None:
        details = b""
        for detail in (*error.details, *error._marks):
            with contextlib.suppress(ValueError):  # it does not fit
                details = encode_entries([detail], details)
        self._send_part(call, wire.DETAILS, details)
        text = wire.encode_error_text(error.message, wire.LIST_MAX)
        if len(text) > wire.ERROR_TEXT_MAX:
            self._send_part(call, wire.TEXT, text)

    def _send_part(self, call: ServerCall, part: int, body: bytes | None) -> None:
        if body and self.peer_takes_context and call.header.kind != wire.ONE_WAY:
            self._send(wire.CONTEXT, call.channel, call.id, body, part)

    def _accepts(self, header: Header) -> bool:
        if header.kind == wire.ITEM:
            return super()._accepts(header)
        if header.call_id > self.last_id:
            self.last_id = header.call_id
            return True
        if header.total or header.call_id in self.calls:
            raise ProtocolError(f"call id {header.call_id} does not rise")
        return False  # the rest of a request that was refused or cancelled

    def _on_message(self, header: Header, records: bytes, message: bytes) -> None:
        self._on_request(header, records, message)

    def _on_item(self, call: ServerCall) -> None:
        if call.has_all_items or not call.method.client_streams:
            raise ProtocolError(f"an unexpected item for {call.method.name}")

    def _on_excess(self, header: Header, error: Error) -> None:
        if header.kind == wire.ITEM:
            self._on_cancel(self.calls[header.call_id], error)
        else:
            self.answer(header, error)

    def _on_control(self, header: Header, body: bytes) -> None:
        call = self.calls.get(header.call_id)
        if header.kind == wire.CANCEL:
            reason = CancelledError("the call was cancelled")
            if call:
                self._on_cancel(call, reason)
            elif unfinished := self._unfinished.pop(header.call_id, None):
                self.answer(unfinished[0], reason)
        elif call:
            if header.kind == wire.CREDIT:
                call.credit += header.code
            else:
                call.has_all_items = True
            call.notify()
