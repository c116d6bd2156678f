"""The threads that run plain handlers.

ThreadPoolExecutor does not fit: it starts a thread for each job of a burst, never stops idle
threads, and lets a stuck handler keep the process alive.
"""

import os
import resource
import threading
from collections import OrderedDict
from collections.abc import Callable, Hashable
from time import monotonic
from typing import NamedTuple

_IDLE_S = 60.0
_THREADS_MAX = 1024
_STACK_BYTES = 8 << 20  # the usual default


def default_max_threads() -> int:
    """Return three quarters of the manifest's tasks. The rest is left to the program."""
    tasks = os.environ.get("CELL_TASKS_MAX", "")
    threads = int(tasks) * 3 // 4 - 2 if tasks.isdecimal() else _THREADS_MAX
    # Without a cgroup, each whole stack counts as used memory. Stacks get half of the limit.
    memory, _ = resource.getrlimit(resource.RLIMIT_DATA)
    if memory != resource.RLIM_INFINITY:
        threads = min(threads, memory // 2 // _STACK_BYTES)
    return max(1, threads)


class _Job(NamedTuple):
    run: Callable[[], None]
    is_stream: bool
    queued_at: float


class Workers:
    """A pool that wakes or starts one more thread whenever a job waits and none is on its way.

    So a slow job delays no other, and a burst of quick jobs needs few threads. A stream may hold
    its thread for ever, so streams get only three quarters of the threads.
    """

    def __init__(self, max_threads: int) -> None:
        self.max_streams = max(1, max_threads * 3 // 4)
        self._max_threads = max_threads
        self._jobs: OrderedDict[Hashable, _Job] = OrderedDict()
        self._streams = 0  # those in _jobs, and those that run
        self._excess: OrderedDict[Hashable, _Job] = OrderedDict()  # the streams beyond those
        self._stream_ended_at = 0.0
        self._lock = threading.Lock()
        self._has_news = threading.Condition(self._lock)
        self._is_stopping = False
        self._threads = 0
        self._idle = 0
        self._stopped = threading.Condition(self._lock)

    def submit(self, key: Hashable, run: Callable[[], None], *, is_stream: bool = False) -> None:
        """Queue a job, which must not raise. Raises RuntimeError if no thread can run it."""
        job = _Job(run, is_stream, monotonic())
        with self._lock:
            if is_stream and self._streams >= self.max_streams:
                self._excess[key] = job
            else:
                self._queue(key, job)

    def discard(self, key: Hashable) -> None:
        """Forget a job, unless it has begun."""
        with self._lock:
            self._excess.pop(key, None)
            if (job := self._jobs.pop(key, None)) and job.is_stream:
                self._on_stream_ended()

    def stream_stuck_s(self, key: Hashable) -> float | None:
        """Return how long a stream has waited for another to end, or None if it does not wait."""
        with self._lock:
            job = self._excess.get(key)
            return monotonic() - max(job.queued_at, self._stream_ended_at) if job else None

    def longest_wait_s(self) -> float:
        """Return how long the next job has waited for a thread."""
        with self._lock:
            return next((monotonic() - job.queued_at for job in self._jobs.values()), 0.0)

    def stop(self, timeout_s: float) -> None:
        """Wait a while for the jobs to end."""
        with self._lock:
            self._is_stopping = True
            self._has_news.notify_all()
            self._stopped.wait_for(lambda: not self._threads, timeout_s)

    def _queue(self, key: Hashable, job: _Job) -> None:
        self._grow()
        self._jobs[key] = job
        self._streams += job.is_stream
        if len(self._jobs) == 1:
            self._has_news.notify()

    def _on_stream_ended(self) -> None:
        self._streams -= 1
        self._stream_ended_at = monotonic()
        if self._excess:
            key, job = self._excess.popitem(last=False)
            self._queue(key, job._replace(queued_at=self._stream_ended_at))

    def _grow(self) -> None:
        if self._idle or self._threads >= self._max_threads:
            return
        try:
            threading.Thread(target=self._work, name="cell-handler", daemon=True).start()
        except RuntimeError:  # the sandbox allows no more
            if not self._threads:
                raise
        else:
            self._threads += 1
            self._idle += 1

    def _work(self) -> None:
        while job := self._next_job():
            job.run()
            is_stream = job.is_stream
            del job  # an idle thread must not hold the last request
            with self._lock:
                self._idle += 1
                if is_stream:
                    self._on_stream_ended()

    def _next_job(self) -> _Job | None:
        """Return a job, or None if this thread must end."""
        with self._lock:
            self._has_news.wait_for(lambda: self._jobs or self._is_stopping, _IDLE_S)
            self._idle -= 1
            if not self._jobs:
                self._threads -= 1
                self._stopped.notify()
                return None
            _, job = self._jobs.popitem(last=False)
            if self._jobs:
                self._grow()
                self._has_news.notify()
            return job
