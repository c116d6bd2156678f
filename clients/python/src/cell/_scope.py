"""Cancel scopes. They also pass a handler's deadline, trace and values to its own calls."""

import math
from collections.abc import Callable
from contextvars import ContextVar, Token

from ._errors import CancelledError, Error
from ._metadata import Trace

# How many requests this thread has taken from its handler's stream.
requests_taken = ContextVar("cell.requests_taken", default=0)

current_scope: ContextVar["CancelScope | None"] = ContextVar("cell.scope", default=None)


class CancelScope:
    """Lets any thread cancel the calls that start inside a `with` block.

    With `shield`, these calls ignore the cancellation and deadline of the handler or scope
    around them.
    """

    _parent: "CancelScope | None" = None
    _token: "Token[CancelScope | None] | None" = None
    _reason: Error | None = None
    _deadline = math.inf

    def __init__(self, *, shield: bool = False) -> None:
        self._shield = shield
        self._subscribers: dict[object, Callable[[Error], None]] = {}

    def __enter__(self) -> "CancelScope":
        if self._token is not None:
            raise RuntimeError("a CancelScope can be entered only once")
        self._parent = current_scope.get()
        if self._parent and not self._shield:
            self._deadline = self._parent._deadline
        self._token = current_scope.set(self)
        return self

    def __exit__(self, *exception: object) -> None:
        assert self._token is not None
        current_scope.reset(self._token)

    @property
    def cancelled(self) -> bool:
        """Whether this scope was cancelled."""
        return self._reason is not None

    def cancel(self) -> None:
        """Fail the scope's calls with CancelledError, and those that start later, too."""
        self._cancel(CancelledError("the call was cancelled"))

    def _trace(self) -> Trace | None:
        return self._parent._trace() if self._parent else None

    def _values(self) -> bytes:
        return self._parent._values() if self._parent else b""

    # _cancel() and _subscribe() each write before they read. So they need no lock, but a
    # subscriber may be called twice.
    def _cancel(self, reason: Error) -> None:
        self._reason = self._reason or reason
        for on_cancel in self._subscribers.copy().values():
            on_cancel(self._reason)

    def _subscribe(self, key: object, on_cancel: Callable[[Error], None]) -> Error | None:
        """Ask to be told of a cancellation. Returns its reason if it has happened."""
        self._subscribers[key] = on_cancel
        if self._parent and not self._shield:
            return self._reason or self._parent._subscribe(key, on_cancel)
        return self._reason

    def _unsubscribe(self, key: object) -> None:
        self._subscribers.pop(key, None)
        if self._parent:
            self._parent._unsubscribe(key)
