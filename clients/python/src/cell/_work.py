"""A cell that works without being called."""

import asyncio
import contextlib
import inspect
import threading
from collections.abc import Callable, Sequence

from ._assist import Op, open_stream, run_alone
from ._context import Context
from ._errors import CancelledError, Error
from ._handler import ServerInterceptor
from ._method import Servicer
from ._server import _Server, threads_of
from ._tables import declare


def work(
    function: Callable[[Context], None],
    *servicers: Servicer,
    max_threads: int | None = None,
    interceptors: Sequence[ServerInterceptor] = (),
) -> None:
    """Run a function as a cell, once that is ready. The cell needs no servicers.

    When the cell drains, the function's context and its calls are cancelled. The node waits
    until the function returns, and the cell ends with it. The options are those of serve().
    """
    if inspect.iscoroutinefunction(function):
        raise TypeError(f"{function!r}: a worker cannot be async; call asyncio.run() inside it")
    threads = threads_of(max_threads)
    context, failures = Context(), []

    async def run_server() -> None:
        await _Server(servicers, threads, interceptors).run()

    def serve() -> None:
        try:
            asyncio.run(run_server())
        except BaseException as error:
            failures.append(error)
        news.cancel()

    def await_drain() -> None:
        with contextlib.suppress(Error):
            news.receive()
        context._drain.scope.cancel()
        context._scope._cancel(CancelledError("the cell drains"))

    declare()
    server = threading.Thread(target=serve, name="cell-server", daemon=True)
    with open_stream("Work") as news:
        server.start()
        try:
            news.receive()
        except CancelledError:
            context._scope.cancel()  # the cell has ended before it was ready
        threading.Thread(target=await_drain, name="cell-drain", daemon=True).start()
        try:
            with context._scope:
                context.check()
                function(context)
        except CancelledError:
            if not context.cancelled:
                raise
        # The host drains now, so the servicers finish their calls.
        with contextlib.suppress(Error):
            run_alone(Op.STOP)
    server.join()
    if failures:
        raise failures[0]
