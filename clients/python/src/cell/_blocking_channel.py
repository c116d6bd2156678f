"""A channel for threads that block.

It has no thread of its own. One waiting thread, the leader, polls the sockets for all. The
others sleep until their call changes or the leader leaves. So a lone caller makes three system
calls: send, poll and recv.
"""

import contextlib
import os
import select
import threading
import weakref
from collections import deque
from collections.abc import Callable
from time import monotonic
from typing import TypeVar

from ._channel import Channel
from ._client_connection import ClientCall
from ._dial import Target
from ._errors import UnavailableError

T = TypeVar("T")
Events = list[tuple[int, int]]

_POLL_MAX_S = 3600.0


class _Waiter:
    """A thread that waits until `is_ready` returns true."""

    def __init__(
        self, channel: "BlockingChannel", call: ClientCall, is_ready: Callable[[], bool]
    ) -> None:
        self.channel = channel
        self.call = call
        self.is_ready = is_ready
        self.semaphore = threading.Lock()

    def __call__(self) -> None:
        if self.channel._leader is self:
            self.channel._wake_leader()
        elif self.semaphore.locked():
            self.semaphore.release()


class BlockingChannel(Channel):
    """Threads use the methods of Channel through run(), post() and wait()."""

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        self._lock = threading.Lock()
        self._posted: deque[Callable[[], None]] = deque()
        self._leader: _Waiter | None = None
        self._followers: dict[_Waiter, None] = {}
        self._wakeup_fd = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        weakref.finalize(self, os.close, self._wakeup_fd).atexit = False
        self._poller = select.poll()
        self._poller.register(self._wakeup_fd, select.POLLIN)

    def run(self, action: Callable[..., T], *args: object) -> T:
        """Run an action under the lock, and flush."""
        return self._locked(lambda: self._run_and_flush(action, *args))

    def post(self, action: Callable[[], None]) -> None:
        self._posted.append(action)
        # This very thread may hold the lock. Every holder looks at `_posted` when it is done.
        if not self._lock.locked():
            self.run(self._run_posted)

    def wait(
        self,
        call: ClientCall,
        is_ready: Callable[[], bool],
        first: Callable[[ClientCall], None] | None = None,
    ) -> None:
        """Run `first`, then block until `is_ready`. Ctrl-C cancels the call."""
        waiter = _Waiter(self, call, is_ready)
        try:
            must_wait = self._locked(self._enter, waiter, first)
            while must_wait:
                must_wait = self._locked(self._resume, waiter, self._sleep(waiter))
        except BaseException:
            self.run(self._abandon, waiter)
            raise

    def after_fork(self) -> None:
        self._lock = threading.Lock()
        self._leader = None
        self._followers.clear()
        super().after_fork()

    def _locked(self, action: Callable[..., T], *args: object) -> T:
        # Python 3.14 can run a signal handler after `with` has taken a lock, but before its
        # block. Nothing would release the lock. So one call of C takes it and notes that.
        held: list[bool] = []
        try:
            held.extend(map(self._lock.acquire, (True,)))
            result = action(*args)
        except BaseException:
            # A signal handler can raise anywhere, even before we store what recv returned.
            if held:
                self._reset(UnavailableError("an interrupt closed the connection"))
            raise
        finally:
            if held:
                self._lock.release()
        if self._posted:
            self.run(self._run_posted)
        return result

    def _run_and_flush(self, action: Callable[..., T], *args: object) -> T:
        result = action(*args)
        self.flush()
        return result

    def _run_posted(self) -> None:
        while self._posted:
            self._posted.popleft()()

    def _enter(self, waiter: _Waiter, first: Callable[[ClientCall], None] | None) -> bool:
        if first:
            first(waiter.call)
            self.flush()
        return self._enlist(waiter)

    def _enlist(self, waiter: _Waiter) -> bool:
        """Make a waiter the leader or a follower, and tell whether it must wait."""
        if waiter.is_ready():
            self._leave(waiter)
            return False
        if waiter not in waiter.call.waiters:
            waiter.call.waiters.append(waiter)
        if self._leader is None:
            self._leader = waiter
        else:
            waiter.semaphore.acquire(blocking=False)
            self._followers[waiter] = None
        return True

    def _sleep(self, waiter: _Waiter) -> Events:
        if self._leader is waiter:
            return self._poller.poll(max(0, min(self._timer_at - monotonic(), _POLL_MAX_S)) * 1000)
        waiter.semaphore.acquire()
        return []

    def _resume(self, waiter: _Waiter, events: Events) -> bool:
        if self._leader is waiter:
            self._leader = None
            for fd, _ in events:
                if fd in self._links:
                    self._read(fd)
                elif fd == self._wakeup_fd:
                    os.eventfd_read(fd)
            if monotonic() >= self._timer_at:
                self._on_timer()
            self.flush()
        else:
            self._followers.pop(waiter, None)
        return self._enlist(waiter)

    def _leave(self, waiter: _Waiter) -> None:
        if self._leader is waiter:
            self._leader = None
        self._followers.pop(waiter, None)
        if self._leader is None and self._followers:
            wake_successor = next(iter(self._followers))
            wake_successor()

    def _abandon(self, waiter: _Waiter) -> None:
        self._leave(waiter)
        self.cancel(waiter.call)

    def _wake_leader(self) -> None:
        if self._leader is not None:
            os.eventfd_write(self._wakeup_fd, 1)

    def _watch(self, fd: int, *, writable: bool) -> None:
        self._poller.register(fd, select.POLLIN | (select.POLLOUT if writable else 0))
        self._wake_leader()

    def _unwatch(self, fd: int) -> None:
        with contextlib.suppress(KeyError):  # an interrupt may have come before _watch()
            self._poller.unregister(fd)
        self._wake_leader()

    def _arm_timer(self) -> None:
        self._wake_leader()
