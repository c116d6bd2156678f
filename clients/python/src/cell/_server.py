"""Serving: from a request to its handler, and the handler's cancellation."""

import asyncio
import contextvars
import functools
import logging
import math
import os
import socket
from collections.abc import Sequence
from time import monotonic

from ._context import Context, Drain
from ._dial import connect
from ._errors import (
    SERVER_FAULT,
    CancelledError,
    DeadlineExceededError,
    Error,
    FailedPreconditionError,
    ResourceExhaustedError,
    UnavailableError,
    UnimplementedError,
)
from ._handler import Handler, Invocation, ServerInterceptor
from ._host import Host
from ._loop import Timer
from ._method import Servicer, services_of
from ._ops import configure_logging, ops_handlers
from ._server_connection import ServerCall, ServerConnection
from ._tables import declare, undeclared, undeclared_buckets
from ._wire import OPS_CHANNEL, Header
from ._workers import Workers, default_max_threads

# How long cancelled handlers get to clean up at the end.
_GRACE_S = 1.0
# A stream that has no thread is refused if no other stream ends for so long.
_STREAM_PATIENCE_S = 2.0
# The cell is unhealthy while a call has waited so long for a thread.
_THREAD_PATIENCE_S = 2.0
_MORE_THREADS = "use async handlers, or raise max_threads of serve() and [limits] of the manifest"

_log = logging.getLogger("cell")


def serve(
    *servicers: Servicer,
    max_threads: int | None = None,
    interceptors: Sequence[ServerInterceptor] = (),
) -> None:
    """Serve calls until the node stops this cell.

    Async handlers run on one event loop. Plain handlers run in up to `max_threads` threads, so
    they must lock what they share. The first of `interceptors` is the outermost.
    """
    asyncio.run(serve_async(*servicers, max_threads=max_threads, interceptors=interceptors))


async def serve_async(
    *servicers: Servicer,
    max_threads: int | None = None,
    interceptors: Sequence[ServerInterceptor] = (),
) -> None:
    """Like serve(), on the running event loop."""
    if not servicers:
        raise TypeError("serve() needs at least one servicer")
    threads = threads_of(max_threads)
    if undeclared or undeclared_buckets:
        await asyncio.to_thread(declare)
    await _Server(servicers, threads, interceptors).run()


def threads_of(max_threads: int | None) -> int:
    """Check the option, and fill in its default."""
    if max_threads is not None and max_threads < 1:
        raise ValueError(f"max_threads: expected 1 or more, got {max_threads}")
    return max_threads or default_max_threads()


def _connect_to_host() -> socket.socket:
    path = os.environ.get("CELL_HOST_SOCKET")
    if not path:
        raise FailedPreconditionError(
            "this program is a cell, and $CELL_HOST_SOCKET is not set: "
            "give it a manifest with `language = python`, and start it with `cell run`"
        )
    try:
        return connect(path)
    except OSError as error:
        raise UnavailableError(f"cannot reach cell-host at {path}: {error.strerror}") from None


def _handlers_of(
    servicers: Sequence[Servicer], interceptors: Sequence[ServerInterceptor]
) -> dict[tuple[int, int], Handler]:
    """Return all handlers by their channel and hash."""
    handlers: dict[tuple[int, int], Handler] = {}
    for servicer in servicers:
        for service in services_of(servicer):
            for name, method in service.methods.items():
                if other := handlers.get((method.channel, method.code)):
                    raise ValueError(f"cannot serve both {other.method.name} and {method.name}")
                handler = Handler(method, getattr(servicer, name), interceptors)
                handlers[method.channel, method.code] = handler
    return handlers


class _Server:
    def __init__(
        self,
        servicers: Sequence[Servicer],
        max_threads: int,
        interceptors: Sequence[ServerInterceptor],
    ) -> None:
        self._handlers = _handlers_of(servicers, interceptors)
        self._drain = Drain()
        services = [service for each in servicers for service in services_of(each)]
        self._ops = ops_handlers(services, self._trouble, self._drain.begin)
        self._workers = Workers(max_threads)
        self._has_warned_of_streams = False
        self._tasks: dict[ServerCall, asyncio.Task[None]] = {}
        self._connection = ServerConnection(self._on_request, self._cancel)
        self._host = Host(_connect_to_host(), self._connection)
        self._timer = Timer(self._host.loop, self._on_timer)
        self._timer_at = math.inf

    async def run(self) -> None:
        configure_logging()
        try:
            await self._host.ended
        finally:
            self._host.close()
            self._timer.set(math.inf)
            with self._host.lock:
                for call in list(self._connection.calls.values()):
                    self._cancel(call, CancelledError("the cell is stopping"))
            if self._tasks:
                await asyncio.wait(self._tasks.values(), timeout=_GRACE_S)
            self._workers.stop(_GRACE_S)

    def _on_request(self, header: Header, records: bytes, request: bytes) -> None:
        if header.channel == OPS_CHANNEL and header.code in self._ops:
            self._connection.answer(header, self._ops[header.code](request))
        elif handler := self._handlers.get((header.channel, header.code)):
            deadline = monotonic() + header.timeout_ns / 1e9 if header.timeout_ns else math.inf
            context = Context(deadline, records, self._drain)
            self._start(handler, ServerCall(handler.method, header, request, context))
        else:
            text = f"no method {header.code:#010x} on channel {header.channel}"
            self._connection.answer(header, UnimplementedError(text))

    def _start(self, handler: Handler, call: ServerCall) -> None:
        self._connection.accept(call)
        if call.deadline < self._timer_at:
            self._set_timer(call.deadline)
        invocation = Invocation(self._host, handler, call)
        if handler.is_async:
            # The loop's task factory may be eager, and we hold the lock.
            self._tasks[call] = asyncio.Task(self._run(invocation, call), loop=self._host.loop)
            return
        job = functools.partial(contextvars.copy_context().run, invocation.run)
        is_stream = call.method.client_streams or call.method.server_streams
        try:
            self._workers.submit(call, job, is_stream=is_stream)
        except RuntimeError:
            text = "cannot start a thread; raise [limits] tasks in the cell's manifest"
            self._connection.finish(call, ResourceExhaustedError(text)._with_entries(SERVER_FAULT))
        if is_stream:
            self._watch_stream(call)

    def _watch_stream(self, call: ServerCall) -> None:
        """Refuse a stream that waits behind streams that do not end. Hold the lock."""
        stuck_s = self._workers.stream_stuck_s(call)
        if stuck_s is None:
            return
        if stuck_s < _STREAM_PATIENCE_S:
            self._host.loop.call_later(_STREAM_PATIENCE_S - stuck_s, self._on_stream_due, call)
            return
        text = f"{self._workers.max_streams} streams hold all threads for streams; {_MORE_THREADS}"
        if not self._has_warned_of_streams:
            self._has_warned_of_streams = True
            _log.warning("%s was refused: %s", call.method.name, text)
        self._cancel(call, ResourceExhaustedError(text)._with_entries(SERVER_FAULT))

    def _on_stream_due(self, call: ServerCall) -> None:
        with self._host.lock:
            self._watch_stream(call)
            self._host.flush()

    def _trouble(self) -> str | None:
        wait_s = self._workers.longest_wait_s()
        if wait_s < _THREAD_PATIENCE_S:
            return None
        return f"a call has waited {wait_s:.0f} s for a thread; {_MORE_THREADS}"

    async def _run(self, invocation: Invocation, call: ServerCall) -> None:
        try:
            await invocation.run_async()
        finally:
            del self._tasks[call]

    def _cancel(self, call: ServerCall, reason: Error) -> None:
        self._workers.discard(call)
        if task := self._tasks.get(call):
            # A task that is cancelled before its first step would skip the cleanup of _run().
            self._host.loop.call_soon(task.cancel)
        call.context._scope._cancel(reason)
        self._connection.finish(call, reason)

    def _set_timer(self, when: float) -> None:
        self._timer_at = when
        self._timer.set(when)

    def _on_timer(self) -> None:
        now = monotonic()
        with self._host.lock:
            calls = self._connection.calls.values()
            for call in [call for call in calls if call.deadline <= now]:
                self._cancel(call, DeadlineExceededError(f"{call.method.name} took too long"))
            self._set_timer(min((call.deadline for call in calls), default=math.inf))
            self._host.flush()
