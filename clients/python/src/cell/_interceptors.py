"""The program's code around each call of a client."""

import dataclasses
import threading
from collections.abc import Callable, Sequence
from typing import Any

from google.protobuf.message import Message

from ._errors import Error
from ._metadata import Metadata
from ._method import AnyMethod, MessageT, Method


@dataclasses.dataclass
class OutgoingCall:
    """A call that has not begun. An interceptor may set its request, timeout and metadata."""

    method: AnyMethod
    request: Any  # None if the client streams
    timeout: float | None
    metadata: Metadata | None
    one_way: bool = False

    def set_value(self, name: str, value: str | bytes) -> None:
        """Send this value in place of all others with its name."""
        old = self.metadata or Metadata()
        self.metadata = dataclasses.replace(old, values={**(old.values or {}), name: value})


class StreamListener:
    """Sees one streaming call of a client."""

    def on_send(self, request: Any) -> Any:
        """Return the request to send."""
        return request

    def on_receive(self, response: Any) -> Any:
        """Return the response for the program."""
        return response

    def on_end(self, error: BaseException | None) -> None:
        """Called once, when the program reads the end, cancels the stream or drops it."""


class ClientInterceptor:
    """The base of a client's interceptors. Override either method, or both."""

    def intercept_unary(self, call: OutgoingCall, proceed: Callable[[OutgoingCall], Any]) -> Any:
        """Run around a unary or one-way call. With asyncio, both results are awaitables."""
        return proceed(call)

    def intercept_stream(self, call: OutgoingCall) -> StreamListener | None:
        """Run before a streaming call. This is a plain function, also with asyncio."""
        return None


def run_unary(
    interceptors: Sequence[ClientInterceptor],
    call: OutgoingCall,
    last: Callable[[OutgoingCall], Any],
) -> Any:
    """Pass a call through the interceptors. Each gets a copy, so a retry starts afresh."""
    if not interceptors:
        return last(call)
    return interceptors[0].intercept_unary(
        dataclasses.replace(call), lambda call: run_unary(interceptors[1:], call, last)
    )


class ListenedMethod(Method[Any, Any]):
    """The method of one stream. It passes each message through the stream's listeners."""

    def __init__(self, method: AnyMethod) -> None:
        vars(self).update(vars(method))
        self.listeners: list[StreamListener] = []
        self.ended = threading.Lock()  # taken once, and never released

    def encode(self, cls: type[Message], message: object) -> bytes:
        for listener in self.listeners:
            message = listener.on_send(message)
        return super().encode(cls, message)

    def decode(self, cls: type[MessageT], body: bytes, failure: type[Error]) -> MessageT:
        message = super().decode(cls, body, failure)
        for listener in reversed(self.listeners):
            message = listener.on_receive(message)
        if not self.server_streams:
            tell_end(self, None)
        return message


def tell_end(method: AnyMethod, error: BaseException | None) -> None:
    """Tell a stream's listeners of its end, unless they know."""
    if isinstance(method, ListenedMethod) and method.ended.acquire(blocking=False):
        for listener in reversed(method.listeners):
            listener.on_end(error)
