"""Helpers for asyncio that the client and the server share."""

import asyncio
import math
from collections.abc import Callable
from time import monotonic

from ._connection import Call


def changed(loop: asyncio.AbstractEventLoop, call: Call) -> asyncio.Future[None]:
    """Return a future for the next change of a call. The loop's thread must make the change."""
    future: asyncio.Future[None] = loop.create_future()

    def wake() -> None:
        if not future.done() and not loop.is_closed():
            future.set_result(None)

    call.waiters.append(wake)
    return future


class Timer:
    """A timer that can be set again."""

    def __init__(self, loop: asyncio.AbstractEventLoop, callback: Callable[[], None]) -> None:
        self._loop = loop
        self._callback = callback
        self._handle: asyncio.TimerHandle | None = None

    def set(self, when: float) -> None:
        """Fire at a time of time.monotonic(). Infinity stops the timer."""
        if self._handle:
            self._handle.cancel()
        if when < math.inf:
            self._handle = self._loop.call_later(when - monotonic(), self._callback)
