"""Running one call of a handler, plain or async."""

import asyncio
import contextlib
import inspect
import logging
import math
import threading
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from typing import Any

from ._connection import too_large
from ._context import Context
from ._errors import SERVER_FAULT, Error, InternalError, InvalidArgumentError
from ._host import Host
from ._loop import changed
from ._method import AnyMethod
from ._scope import current_scope, requests_taken
from ._server_connection import ServerCall

# A stream that never waits lets other tasks run after so many items.
_ITEMS_PER_TURN = 64

_log = logging.getLogger("cell")

Proceed = Callable[[Any, Context], Any]
# Its arguments are the method, the request or an iterator, the context, and the rest of the call.
ServerInterceptor = Callable[[AnyMethod, Any, Context, Proceed], Any]


class Handler:
    """The program's function for a method."""

    def __init__(
        self, method: AnyMethod, function: Proceed, interceptors: Sequence[ServerInterceptor]
    ) -> None:
        self.method = method
        self.function = function
        self.is_async = _is_async(function)
        for interceptor in reversed(interceptors):
            self._wrap(interceptor)
        if interceptors and self.is_async:
            self.function = _awaitable(self.function)

    def _wrap(self, interceptor: ServerInterceptor) -> None:
        if not self.is_async and (_is_async(interceptor) or _is_async(type(interceptor).__call__)):
            raise TypeError(f"{self.method.name}: an async interceptor needs an async handler")
        proceed = _awaitable(self.function) if self.is_async else self.function
        self.function = lambda request, context: interceptor(self.method, request, context, proceed)


def _is_async(function: Callable[..., object]) -> bool:
    return any(
        inspect.iscoroutinefunction(layer) or inspect.isasyncgenfunction(layer)
        for layer in (function, inspect.unwrap(function))
    )


def _awaitable(function: Proceed) -> Proceed:
    """Let an interceptor await the rest of every call, even an async generator."""

    async def proceed(request: object, context: Context) -> object:
        result = function(request, context)
        return await result if inspect.isawaitable(result) else result

    return proceed


class Invocation:
    """Feeds a handler its requests, and sends what it returns, yields or raises."""

    def __init__(self, host: Host, handler: Handler, call: ServerCall) -> None:
        self._host = host
        self._function = handler.function
        self._method = handler.method
        self._call = call
        self._context = call.context

    def run(self) -> None:
        """Run a plain handler in this thread."""
        try:
            result = self._begin(self._requests)
            if self._method.server_streams:
                self._send_all(result)
            self._succeed(result)
        except BaseException as error:
            self._fail(error)

    async def run_async(self) -> None:
        """Run an async handler in this task."""
        try:
            result = self._begin(self._requests_async)
            if not hasattr(result, "__aiter__"):
                result = await result
            if self._method.server_streams:
                await self._send_all_async(result)
            self._succeed(result)
        except asyncio.CancelledError as error:
            if not self._call.is_done:  # it came from something that the handler awaited
                self._fail(error)
            raise
        except (GeneratorExit, KeyboardInterrupt):
            raise
        except BaseException as error:
            self._fail(error)

    def _begin(self, requests: Callable[[], object]) -> Any:
        self._context.check()
        current_scope.set(self._context._scope)
        argument = requests() if self._method.client_streams else self._decode(self._call.request)
        return self._function(argument, self._context)

    def _succeed(self, result: object) -> None:
        self._finish(None if self._method.server_streams else self._encode(result))

    def _fail(self, error: BaseException) -> None:
        if not isinstance(error, Error):
            _log.error("%s failed", self._method.name, exc_info=error)
            error = InternalError(f"the handler raised {type(error).__name__}; see the cell's log")
        self._finish(error)

    def _finish(self, result: bytes | Error | None) -> None:
        self._context._scope._deadline = math.inf  # for tasks that outlive the handler
        self._host.finish(self._call, result)

    def _decode(self, body: bytes) -> object:
        return self._method.decode(self._method.request, body, InvalidArgumentError)

    def _encode(self, response: object) -> bytes:
        body = self._method.encode(self._method.response, response)
        if len(body) > (limit := self._host.connection.peer.message_max):
            raise too_large(len(body), limit)._with_entries(SERVER_FAULT)
        return body

    def _wait(self, is_ready: Callable[[], bool]) -> None:
        while True:
            with self._host.lock:
                if is_ready():
                    break
                change = threading.Event()
                self._call.waiters.append(change.set)
            change.wait()
        self._context.check()

    async def _wait_async(self, is_ready: Callable[[], bool]) -> None:
        while not is_ready():
            await changed(self._host.loop, self._call)
        self._context.check()

    def _requests(self) -> Iterator[object]:
        while True:
            self._wait(self._call.is_readable)
            if (item := self._host.take(self._call)) is None:
                return
            requests_taken.set(requests_taken.get() + 1)
            yield self._decode(item)

    async def _requests_async(self) -> AsyncIterator[object]:
        while True:
            await self._wait_async(self._call.is_readable)
            if (item := self._host.take(self._call)) is None:
                return
            yield self._decode(item)

    def _send_all(self, responses: Any) -> None:
        with contextlib.ExitStack() as stack:
            if inspect.isgenerator(responses):
                stack.callback(responses.close)
            for response in responses:
                self._wait(self._call.is_writable)
                self._host.send(self._call, self._encode(response))

    async def _send_all_async(self, responses: Any) -> None:
        async with contextlib.AsyncExitStack() as stack:
            if inspect.isasyncgen(responses):
                stack.push_async_callback(responses.aclose)
            count = 0
            async for response in responses:
                await self._wait_async(self._call.is_writable)
                self._host.send(self._call, self._encode(response))
                count += 1
                if count % _ITEMS_PER_TURN == 0:
                    await asyncio.sleep(0)
