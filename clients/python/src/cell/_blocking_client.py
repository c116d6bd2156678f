"""The blocking client and its streams."""

import contextvars
import threading
from collections.abc import Iterable, Iterator, Mapping
from typing import Generic, TypeVar, cast

from ._blocking_channel import BlockingChannel
from ._channel import CONNECT
from ._client import BaseClient, BaseStream, check, close_channels, reply_of
from ._client_connection import ClientCall
from ._interceptors import OutgoingCall, run_unary, tell_end
from ._metadata import Metadata
from ._method import Method, RequestT, ResponseT
from ._wire import ONE_WAY

SelfT = TypeVar("SelfT")


class Stream(BaseStream[BlockingChannel, ResponseT]):
    """An iterator over the responses of a call. Leaving its `with` block cancels the call."""

    def __enter__(self: SelfT) -> SelfT:
        return self

    def __exit__(self, *exception: object) -> None:
        self.cancel()

    def __iter__(self) -> Iterator[ResponseT]:
        return self

    def __next__(self) -> ResponseT:
        response = self.receive()
        if response is None:
            raise StopIteration
        return response

    def receive(self) -> ResponseT | None:
        """Wait for the next response. Returns None at the end, or raises the call's error."""
        channel, call = self._channel, self._call
        while True:
            was_done = call.is_done
            item = channel.run(channel.take, call)
            if item is not None or was_done:
                return self._decode(item)
            channel.wait(call, call.is_readable)

    def cancel(self) -> None:
        """Cancel the call. Any thread may do so."""
        self._channel.cancel_soon(self._call)
        self._tell_end()


class DuplexStream(Stream[ResponseT], Generic[RequestT, ResponseT]):
    """A stream in both directions. One thread may send while another receives."""

    def send(self, request: RequestT) -> bool:
        """Send a request, and wait while the server is behind.

        Returns False if the server has ended the call with success. Raises the call's error.
        """
        _send(self._channel, self._call, self._encode(request))
        check(self._call)
        return not self._call.is_done

    def close_send(self) -> None:
        """Tell the server that no more requests follow."""
        _send(self._channel, self._call, None)


class Client(BaseClient[BlockingChannel]):
    """The base of generated blocking clients. Threads may share one."""

    def __enter__(self: SelfT) -> SelfT:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def connect(self, *, timeout: float | None = None) -> None:
        """Connect now, and raise if the cell cannot be reached. This is optional."""
        check(self._perform(self._new_call(CONNECT, b"", timeout, None)))

    def close(self) -> None:
        """Cancel all calls and disconnect. A later call connects again."""
        close_channels(self._channels)

    def _channel(self) -> BlockingChannel:
        # An interrupt can reset a channel, and only the main thread gets interrupts. It has a
        # channel of its own, so that Ctrl-C never fails the call of another thread.
        is_main = threading.get_ident() == threading.main_thread().ident
        channel = self._channels.get(is_main)
        return channel or self._channels.setdefault(is_main, BlockingChannel(self._target))

    def _perform(self, call: ClientCall) -> ClientCall:
        channel = self._channel()
        channel.wait(call, call.has_ended, channel.start)
        return call

    def _open(self, call: ClientCall) -> BlockingChannel:
        channel = self._channel()
        channel.wait(call, call.is_flushed, channel.start)
        return channel

    def _proceed(self, outgoing: OutgoingCall) -> object:
        call = self._new_intercepted(outgoing, outgoing.method)
        self._perform(call)
        check(call)
        return None if outgoing.one_way else reply_of(call.method, call)

    # Generated code calls the remaining methods, so their signatures must stay.

    def _unary(
        self,
        method: Method[RequestT, ResponseT],
        request: RequestT | None,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> ResponseT:
        if self._interceptors:
            outgoing = OutgoingCall(method, method.request_of(request, fields), timeout, metadata)
            return cast(ResponseT, run_unary(self._interceptors, outgoing, self._proceed))
        call = self._new_call(method, method.encode_arguments(request, fields), timeout, metadata)
        return reply_of(method, self._perform(call))

    def _one_way(
        self,
        method: Method[RequestT, ResponseT],
        request: RequestT | None,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> None:
        if self._interceptors:
            request = method.request_of(request, fields)
            outgoing = OutgoingCall(method, request, timeout, metadata, one_way=True)
            run_unary(self._interceptors, outgoing, self._proceed)
            return
        call = self._new_call(method, method.encode_arguments(request, fields), timeout, metadata)
        call.kind = ONE_WAY
        check(self._perform(call))

    def _server_stream(
        self,
        method: Method[RequestT, ResponseT],
        request: RequestT | None,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> Stream[ResponseT]:
        call = self._new_stream(method, request, fields, timeout, metadata)
        return Stream(self, self._open(call), call)

    def _client_stream(
        self,
        method: Method[RequestT, ResponseT],
        requests: Iterable[RequestT],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> ResponseT:
        source = iter(requests)
        call = self._new_stream(method, None, {}, timeout, metadata)
        channel = self._open(call)
        try:
            _send_all(channel, call, source)
            channel.wait(call, call.has_ended)
            return cast(ResponseT, reply_of(call.method, call))
        except BaseException as error:
            if not call.is_done:
                channel.cancel_soon(call)
            tell_end(call.method, error)
            raise

    def _duplex_stream(
        self,
        method: Method[RequestT, ResponseT],
        requests: Iterable[RequestT] | None,
        timeout: float | None,
        metadata: Metadata | None,
    ) -> DuplexStream[RequestT, ResponseT]:
        source = None if requests is None else iter(requests)
        call = self._new_stream(method, None, {}, timeout, metadata)
        channel = self._open(call)
        stream: DuplexStream[RequestT, ResponseT] = DuplexStream(self, channel, call)
        if source is not None:
            threading.Thread(
                target=contextvars.copy_context().run,
                args=(_pump, channel, call, source, stream._source_errors),
                name="cell-sender",
                daemon=True,
            ).start()
        return stream


def _send(channel: BlockingChannel, call: ClientCall, item: bytes | None) -> None:
    channel.wait(call, call.is_flushed, lambda call: channel.send(call, item))


def _send_all(channel: BlockingChannel, call: ClientCall, requests: Iterator[object]) -> None:
    if call.is_done:
        return
    for request in requests:
        _send(channel, call, call.method.encode(call.method.request, request))
        if call.is_done:
            return
    _send(channel, call, None)


def _pump(
    channel: BlockingChannel,
    call: ClientCall,
    requests: Iterator[object],
    errors: list[BaseException],
) -> None:
    try:
        _send_all(channel, call, requests)
    except BaseException as error:
        errors.append(error)
        channel.cancel_soon(call)
