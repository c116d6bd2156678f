"""The threads that run plain handlers.

ThreadPoolExecutor does not fit: it starts a thread for each job of a burst, never stops idle
threads, and lets a stuck handler keep the process alive.
"""

import os
import resource
import threading
from collections import OrderedDict
from collections.abc import Callable, Hashable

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


class Workers:
    """A pool that wakes or starts one more thread whenever a job waits and none is on its way.

    So a slow job delays no other, and a burst of quick jobs needs few threads.
    """

    def __init__(self, max_threads: int) -> None:
        self._max_threads = max_threads
        self._jobs: OrderedDict[Hashable, Callable[[], None]] = OrderedDict()
        self._lock = threading.Lock()
        self._has_news = threading.Condition(self._lock)
        self._is_stopping = False
        self._threads = 0
        self._idle = 0
        self._stopped = threading.Condition(self._lock)

    def submit(self, key: Hashable, job: Callable[[], None]) -> None:
        """Queue a job, which must not raise. Raises RuntimeError if no thread can run it."""
        with self._lock:
            self._grow()
            self._jobs[key] = job
            if len(self._jobs) == 1:
                self._has_news.notify()

    def discard(self, key: Hashable) -> None:
        """Forget a job, unless it has begun."""
        with self._lock:
            self._jobs.pop(key, None)

    def stop(self, timeout_s: float) -> None:
        """Wait a while for the jobs to end."""
        with self._lock:
            self._is_stopping = True
            self._has_news.notify_all()
            self._stopped.wait_for(lambda: not self._threads, timeout_s)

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
            job()
            del job  # an idle thread must not hold the last request
            with self._lock:
                self._idle += 1

    def _next_job(self) -> Callable[[], None] | None:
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
