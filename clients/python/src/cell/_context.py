"""What a handler knows about its call."""

import asyncio
import copy
import math
import threading
from time import monotonic

from . import _metadata as metadata
from ._entries import Entry, decode_entries, encode_entries, make_entry
from ._metadata import Caller, Trace, find_record
from ._scope import CancelScope


class HandlerScope(CancelScope):
    """The scope of the calls that a handler makes."""

    def __init__(self, deadline: float, records: bytes) -> None:
        super().__init__()
        self._deadline = deadline
        self.records = records

    def _trace(self) -> Trace | None:
        value = find_record(self.records, metadata.TRACE)
        return Trace.from_bytes(value) if value else None

    def _values(self) -> bytes:
        return find_record(self.records, metadata.VALUES)


class Drain:
    """The notice that the cell drains, for threads and for tasks."""

    def __init__(self) -> None:
        self.scope = CancelScope()
        self.event = asyncio.Event()

    def begin(self) -> None:
        """Wake all who wait. Call it on the server's loop."""
        self.scope.cancel()
        self.event.set()


class Context:
    """The second argument of every handler. A unit test may pass `cell.Context()`."""

    _headers: bytes | None = b""  # None once they have left
    _trailers = b""

    def __init__(
        self, _deadline: float = math.inf, _records: bytes = b"", _drain: Drain | None = None, /
    ) -> None:
        self._scope = HandlerScope(_deadline, _records)
        self._drain = _drain or Drain()

    @property
    def caller(self) -> Caller:
        """Who made the call."""
        return metadata.decode_caller(find_record(self._scope.records, metadata.CALLER))

    @property
    def principal(self) -> str | None:
        """On whose behalf the call is made."""
        return find_record(self._scope.records, metadata.PRINCIPAL).decode(errors="replace") or None

    @property
    def trace(self) -> Trace | None:
        """The trace that the call belongs to."""
        return self._scope._trace()

    @property
    def idempotency_key(self) -> bytes | None:
        """The key that marks repeats of one call."""
        return find_record(self._scope.records, metadata.IDEMPOTENCY_KEY) or None

    @property
    def values(self) -> list[Entry]:
        """The caller's named values. The calls that the handler makes pass them on."""
        return decode_entries(self._scope._values())

    def value(self, name: str) -> str | None:
        """Return the first value with this name, as text."""
        return next((v.decode(errors="replace") for n, v in self.values if n == name), None)

    @property
    def user(self) -> str | None:
        """The user whom the method's guard let in."""
        return self.value("cell-user")

    @property
    def user_name(self) -> str | None:
        """That user's name to show."""
        return self.value("cell-user-name")

    @property
    def user_email(self) -> str | None:
        """That user's mail address, if it is verified."""
        return self.value("cell-user-email")

    def may(self, grant: str) -> bool:
        """Return whether that user has this role or permission."""
        return ("cell-grant", grant.encode()) in self.values

    def add_header(self, name: str, value: str | bytes) -> None:
        """Add a header to the reply. A stream sends its headers with its first item."""
        if self._headers is None:
            self.check()
            raise ValueError("the headers have left; add them earlier, or add a trailer")
        self._headers = encode_entries([make_entry(name, value)], self._headers)

    def add_trailer(self, name: str, value: str | bytes) -> None:
        """Add a trailer to the reply. Trailers are sent at the end, also with an error."""
        self._trailers = encode_entries([make_entry(name, value)], self._trailers)

    @property
    def cancelled(self) -> bool:
        """Whether the call was cancelled or timed out."""
        return self._scope.cancelled

    def time_remaining(self) -> float | None:
        """Return the seconds until the deadline, or None if there is none."""
        deadline = self._scope._deadline
        return None if deadline == math.inf else max(0.0, deadline - monotonic())

    def check(self) -> None:
        """Raise CancelledError or DeadlineExceededError if nobody waits for the answer."""
        if reason := self._scope._reason:
            raise copy.copy(reason)

    def sleep(self, seconds: float) -> None:
        """Sleep in a plain handler. Raises like check() as soon as the call is cancelled."""
        self._wait(seconds, self._scope)

    @property
    def draining(self) -> bool:
        """Whether the cell drains. The node waits for this call, so a long one should end."""
        return self._drain.scope.cancelled

    def wait_for_drain(self, timeout: float = math.inf) -> bool:
        """Like sleep(), but return as soon as the cell drains. Returns whether it does."""
        self._wait(timeout, self._scope, self._drain.scope)
        return self.draining

    async def wait_for_drain_async(self) -> None:
        """Wait in an async handler until the cell drains."""
        await self._drain.event.wait()

    def _wait(self, seconds: float, *scopes: CancelScope) -> None:
        woken = threading.Event()
        try:
            if not any(scope._subscribe(woken, lambda _: woken.set()) for scope in scopes):
                woken.wait(min(seconds, threading.TIMEOUT_MAX))
        finally:
            for scope in scopes:
                scope._unsubscribe(woken)
        self.check()
