"""What blocking and asyncio clients share."""

import copy
import math
import os
import weakref
from collections.abc import Hashable, Iterable, Mapping
from time import monotonic
from typing import Any, ClassVar, Generic, TypeVar

from . import _wire as wire
from ._channel import Channel
from ._client_connection import ClientCall
from ._dial import Target
from ._errors import CancelledError, InternalError
from ._interceptors import ClientInterceptor, ListenedMethod, OutgoingCall, tell_end
from ._metadata import Metadata, encode_block, encode_values
from ._method import AnyMethod, Method, ResponseT
from ._scope import current_scope

ChannelT = TypeVar("ChannelT", bound=Channel)

_clients: "weakref.WeakSet[BaseClient[Any]]" = weakref.WeakSet()


class BaseClient(Generic[ChannelT]):
    """A target, and the channels to it."""

    _default_cell: ClassVar[str] = ""
    _interceptors: tuple[ClientInterceptor, ...] = ()

    def __init__(
        self,
        cell: str | None = None,
        *,
        timeout: float | None = None,
        rundir: str | os.PathLike[str] | None = None,
        interceptors: Iterable[ClientInterceptor] = (),
    ) -> None:
        """Make a client. It connects at its first call, and again after a loss.

        `cell` is "NAME" or "NAME@NODE". `timeout` is the default for unary calls, in seconds.
        Without it they get the deadline of the handler that makes them, or else 30 seconds.
        `rundir` chooses another node than the one that the command `cell` would use.
        The first of `interceptors` is the outermost.
        """
        name = self._default_cell if cell is None else cell
        self._target = Target(name, None if rundir is None else os.fspath(rundir))
        self._timeout = None if timeout is None else _check_timeout(timeout)
        self._interceptors = tuple(interceptors)
        self._init_channels()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self._target.cell!r})"

    def __getstate__(self) -> dict[str, object]:
        return {name: value for name, value in vars(self).items() if name != "_channels"}

    def __setstate__(self, state: dict[str, object]) -> None:
        vars(self).update(state)
        self._init_channels()

    def _init_channels(self) -> None:
        self._channels: dict[Hashable, ChannelT] = {}
        weakref.finalize(self, close_channels, self._channels).atexit = False
        _clients.add(self)

    def _default_timeout(self, method: AnyMethod) -> float:
        if method.client_streams or method.server_streams:
            return math.inf
        if self._timeout is not None:
            return self._timeout
        scope = current_scope.get()
        return math.inf if scope and scope._deadline < math.inf else 30.0

    def _new_call(
        self, method: AnyMethod, request: bytes, timeout: float | None, metadata: Metadata | None
    ) -> ClientCall:
        timeout = self._default_timeout(method) if timeout is None else _check_timeout(timeout)
        call = ClientCall(method, request, monotonic() + timeout)
        trace, values = None, b""
        if scope := current_scope.get():
            call.scope = scope
            call.deadline = min(call.deadline, scope._deadline)
            trace, values = scope._trace(), scope._values()
        if metadata is not None:
            values = encode_values(metadata, values)
            if metadata.reply:
                call.reply = metadata.reply
                call.reply.headers, call.reply.trailers = [], []
        if (trace or values or metadata) and (block := encode_block(metadata, trace, values)):
            call.flags = wire.METADATA
            call.request = block + request
            call.values_size = len(values)
        return call

    def _new_intercepted(self, outgoing: OutgoingCall, method: AnyMethod) -> ClientCall:
        body = b"" if method.client_streams else method.encode(method.request, outgoing.request)
        call = self._new_call(method, body, outgoing.timeout, outgoing.metadata)
        if outgoing.one_way:
            call.kind = wire.ONE_WAY
        return call

    def _new_stream(
        self,
        method: AnyMethod,
        request: Any,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> ClientCall:
        if not self._interceptors:
            body = b"" if method.client_streams else method.encode_arguments(request, fields)
            return self._new_call(method, body, timeout, metadata)
        request = None if method.client_streams else method.request_of(request, fields)
        outgoing = OutgoingCall(method, request, timeout, metadata)
        listened = ListenedMethod(method)
        try:
            for interceptor in self._interceptors:
                if (listener := interceptor.intercept_stream(outgoing)) is not None:
                    listened.listeners.append(listener)
            return self._new_intercepted(outgoing, listened)
        except BaseException as error:
            tell_end(listened, error)
            raise


class BaseStream(Generic[ChannelT, ResponseT]):
    """The program's handle of a streaming call. Dropping it cancels the call."""

    def __init__(self, client: BaseClient[ChannelT], channel: ChannelT, call: ClientCall) -> None:
        self._client = client  # a dropped client would close the channel
        self._channel = channel
        self._call = call
        self._method: Method[Any, ResponseT] = call.method
        self._source_errors: list[BaseException] = []  # from the iterable of requests

    def __del__(self) -> None:
        if not self._call.is_done:
            self._channel.cancel_soon(self._call)
        self._tell_end()

    def _tell_end(self) -> None:
        if isinstance(self._method, ListenedMethod):
            call = self._call
            error = call.error if call.is_done else CancelledError("the call was cancelled")
            tell_end(self._method, self._source_errors[0] if self._source_errors else error)

    def _decode(self, item: bytes | None) -> ResponseT | None:
        if item is None:
            self._tell_end()
            if self._source_errors:
                raise self._source_errors[0]
            check(self._call)
            return None
        try:
            return self._method.decode(self._method.response, item, InternalError)
        except InternalError as error:
            self._channel.cancel_soon(self._call, copy.copy(error))
            tell_end(self._method, error)
            raise

    def _encode(self, request: object) -> bytes:
        if self._call.is_send_closed:
            raise ValueError(f"{self._method.name}: send() after close_send()")
        return self._method.encode(self._method.request, request)


def check(call: ClientCall) -> None:
    """Raise the error of a call, if it has one."""
    if call.error:
        raise copy.copy(call.error)  # calls may share an error, but not its traceback


def reply_of(method: Method[Any, ResponseT], call: ClientCall) -> ResponseT:
    """Return the single response of a call that has ended."""
    check(call)
    return method.decode(method.response, call.inbox[0], InternalError)


def close_channels(channels: dict[Hashable, ChannelT]) -> None:
    """Close and remove all channels, from any thread."""
    for key in list(channels):
        if channel := channels.pop(key, None):
            channel.post(channel.close)


def _check_timeout(timeout: object) -> float:
    if not isinstance(timeout, int | float):
        raise TypeError(f"timeout: expected seconds as a float, got {type(timeout).__name__}")
    if math.isnan(timeout):
        raise ValueError("timeout: expected seconds, got NaN")
    return timeout


def _after_fork() -> None:
    current_scope.set(None)  # a pool's worker outlives the handler that forked it
    for client in list(_clients):
        for channel in client._channels.values():
            channel.after_fork()
        client._channels.clear()


os.register_at_fork(after_in_child=_after_fork)
