"""A channel on one asyncio loop."""

import asyncio
import math
from collections.abc import Callable

from ._channel import Channel
from ._client_connection import ClientCall
from ._dial import Target
from ._loop import Timer, changed


class AsyncChannel(Channel):
    """Other threads than the loop's may use only post()."""

    def __init__(self, target: Target, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(target)
        self.loop = loop
        self._timer = Timer(loop, self._on_timeout)
        self._is_flush_due = False

    def post(self, action: Callable[[], None]) -> None:
        try:
            self.loop.call_soon_threadsafe(self._run, action)
        except RuntimeError:  # the loop is closed, so it cannot race with us
            self.close()

    def flush_soon(self) -> None:
        """Flush a lone call at once. Several calls share one write after this turn of the loop."""
        if len(self._calls) <= 1:
            self.flush()
        elif not self._is_flush_due:
            self._is_flush_due = True
            self.loop.call_soon(self._on_flush_due)

    async def wait(self, call: ClientCall, is_ready: Callable[[], bool]) -> None:
        """Wait until `is_ready`. Cancelling the task cancels the call."""
        try:
            while not is_ready():
                await changed(self.loop, call)
        except asyncio.CancelledError:
            if not call.is_done:
                self.cancel(call)
                self.flush_soon()
            raise

    def close(self) -> None:
        super().close()
        self._timer.set(math.inf)

    def _run(self, action: Callable[..., object], *args: object) -> None:
        action(*args)
        self.flush()

    def _on_flush_due(self) -> None:
        self._is_flush_due = False
        self.flush()

    def _on_timeout(self) -> None:
        self._run(self._on_timer)

    def _watch(self, fd: int, *, writable: bool) -> None:
        self.loop.add_reader(fd, self._run, self._read, fd)
        if writable:
            self.loop.add_writer(fd, self.flush)
        else:
            self.loop.remove_writer(fd)

    def _unwatch(self, fd: int) -> None:
        self.loop.remove_reader(fd)
        self.loop.remove_writer(fd)

    def _arm_timer(self) -> None:
        self._timer.set(self._timer_at)
