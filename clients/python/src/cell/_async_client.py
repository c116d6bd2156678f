"""The asyncio client and its streams."""

import asyncio
from collections.abc import AsyncIterable, AsyncIterator, Iterable, Mapping
from typing import Generic, TypeVar, cast

from ._async_channel import AsyncChannel
from ._channel import CONNECT
from ._client import BaseClient, BaseStream, check, close_channels, reply_of
from ._client_connection import ClientCall
from ._interceptors import OutgoingCall, run_unary
from ._metadata import Metadata
from ._method import Method, RequestT, ResponseT
from ._wire import ONE_WAY

SelfT = TypeVar("SelfT")


class AsyncStream(BaseStream[AsyncChannel, ResponseT]):
    """An iterator over the responses of a call. Leaving its `async with` cancels the call."""

    async def __aenter__(self: SelfT) -> SelfT:
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.cancel()

    def __aiter__(self) -> AsyncIterator[ResponseT]:
        return self

    async def __anext__(self) -> ResponseT:
        response = await self.receive()
        if response is None:
            raise StopAsyncIteration
        return response

    async def receive(self) -> ResponseT | None:
        """Wait for the next response. Returns None at the end, or raises the call's error."""
        await self._channel.wait(self._call, self._call.is_readable)
        item = self._channel.take(self._call)
        self._channel.flush_soon()
        return self._decode(item)

    def cancel(self) -> None:
        """Cancel the call."""
        self._channel.cancel(self._call)
        self._channel.flush_soon()
        self._tell_end()


class AsyncDuplexStream(AsyncStream[ResponseT], Generic[RequestT, ResponseT]):
    """A stream in both directions. One task may send while another receives."""

    async def send(self, request: RequestT) -> bool:
        """Send a request, and wait while the server is behind.

        Returns False if the server has ended the call with success. Raises the call's error.
        """
        await _send(self._channel, self._call, self._encode(request))
        check(self._call)
        return not self._call.is_done

    async def close_send(self) -> None:
        """Tell the server that no more requests follow."""
        await _send(self._channel, self._call, None)


class AsyncClient(BaseClient[AsyncChannel]):
    """The base of generated asyncio clients. It has one connection for each loop that uses it."""

    async def __aenter__(self: SelfT) -> SelfT:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def connect(self, *, timeout: float | None = None) -> None:
        """Connect now, and raise if the cell cannot be reached. This is optional."""
        call = self._new_call(CONNECT, b"", timeout, None)
        await self._open(call).wait(call, call.has_ended)
        check(call)

    async def close(self) -> None:
        """Cancel all calls and disconnect. A later call connects again."""
        if channel := self._channels.pop(asyncio.get_running_loop(), None):
            channel.close()
        close_channels(self._channels)

    def _open(self, call: ClientCall) -> AsyncChannel:
        loop = asyncio.get_running_loop()
        channel = self._channels.get(loop) or self._add_channel(loop)
        channel.start(call)
        channel.flush_soon()
        return channel

    def _add_channel(self, loop: asyncio.AbstractEventLoop) -> AsyncChannel:
        for old in list(self._channels.values()):
            if old.loop.is_closed() and self._channels.pop(old.loop, None) is old:
                old.close()
        channel = self._channels[loop] = AsyncChannel(self._target, loop)
        return channel

    async def _proceed(self, outgoing: OutgoingCall) -> object:
        call = self._new_intercepted(outgoing, outgoing.method)
        await self._open(call).wait(call, call.has_ended)
        check(call)
        return None if outgoing.one_way else reply_of(call.method, call)

    # Generated code calls the remaining methods, so their signatures must stay.

    async def _unary(
        self,
        method: Method[RequestT, ResponseT],
        request: RequestT | None,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> ResponseT:
        if self._interceptors:
            outgoing = OutgoingCall(method, method.request_of(request, fields), timeout, metadata)
            return cast(ResponseT, await run_unary(self._interceptors, outgoing, self._proceed))
        call = self._new_call(method, method.encode_arguments(request, fields), timeout, metadata)
        await self._open(call).wait(call, call.has_ended)
        return reply_of(method, call)

    async def _one_way(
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
            await run_unary(self._interceptors, outgoing, self._proceed)
            return
        call = self._new_call(method, method.encode_arguments(request, fields), timeout, metadata)
        call.kind = ONE_WAY
        await self._open(call).wait(call, call.has_ended)
        check(call)

    def _server_stream(
        self,
        method: Method[RequestT, ResponseT],
        request: RequestT | None,
        fields: Mapping[str, object],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> AsyncStream[ResponseT]:
        call = self._new_stream(method, request, fields, timeout, metadata)
        return AsyncStream(self, self._open(call), call)

    async def _client_stream(
        self,
        method: Method[RequestT, ResponseT],
        requests: Iterable[RequestT] | AsyncIterable[RequestT],
        timeout: float | None,
        metadata: Metadata | None,
    ) -> ResponseT:
        response = await self._duplex_stream(
            method, _iterate(requests), timeout, metadata
        ).receive()
        assert response is not None
        return response

    def _duplex_stream(
        self,
        method: Method[RequestT, ResponseT],
        requests: Iterable[RequestT] | AsyncIterable[RequestT] | None,
        timeout: float | None,
        metadata: Metadata | None,
    ) -> AsyncDuplexStream[RequestT, ResponseT]:
        call = self._new_stream(method, None, {}, timeout, metadata)
        channel = self._open(call)
        stream: AsyncDuplexStream[RequestT, ResponseT] = AsyncDuplexStream(self, channel, call)
        if requests is not None and not call.is_done:
            pump = _pump(channel, call, _iterate(requests), stream._source_errors)
            call.on_done = channel.loop.create_task(pump).cancel
        return stream


def _iterate(requests: Iterable[RequestT] | AsyncIterable[RequestT]) -> AsyncIterable[RequestT]:
    async def adapt(source: Iterable[RequestT]) -> AsyncIterator[RequestT]:
        for request in source:
            yield request

    return requests if isinstance(requests, AsyncIterable) else adapt(requests)


async def _send(channel: AsyncChannel, call: ClientCall, item: bytes | None) -> None:
    channel.send(call, item)
    channel.flush_soon()
    if call.is_flushed():
        await asyncio.sleep(0)  # a fast server would otherwise let a sender keep the loop
    await channel.wait(call, call.is_flushed)


async def _pump(
    channel: AsyncChannel,
    call: ClientCall,
    requests: AsyncIterable[object],
    errors: list[BaseException],
) -> None:
    """Send all requests. The end of the call cancels this task."""
    try:
        async for request in requests:
            await _send(channel, call, call.method.encode(call.method.request, request))
        await _send(channel, call, None)
    except Exception as error:
        errors.append(error)
    finally:
        if not (call.is_done or call.is_send_closed):
            channel.cancel_soon(call)
