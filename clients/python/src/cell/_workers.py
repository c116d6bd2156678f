"""The threads that run plain handlers.

ThreadPoolExecutor does not fit: it starts a thread for each job of a burst, never stops idle
threads, and lets a stuck handler keep the process alive.
"""

import os
import queue
import threading
from collections.abc import Callable

_IDLE_S = 60.0
_THREADS_MAX = 1024


def default_max_threads() -> int:
    """Return three quarters of the manifest's tasks. The rest is left to the program."""
    tasks = os.environ.get("CELL_TASKS_MAX", "")
    return max(1, int(tasks) * 3 // 4 - 2) if tasks.isdecimal() else _THREADS_MAX


class Workers:
    """A pool that wakes or starts one more thread whenever a job waits and none is on its way.

    So a slow job delays no other, and a burst of quick jobs needs few threads.
    """

    def __init__(self, max_threads: int) -> None:
        self._max_threads = max_threads
        self._jobs: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads = 0
        self._idle = 0
        self._stopped = threading.Condition(self._lock)

    def submit(self, job: Callable[[], None]) -> None:
        """Queue a job, which must not raise. Raises RuntimeError if no thread can run it."""
        with self._lock:
            self._grow()
            self._jobs.put(job)

    def stop(self, timeout_s: float) -> None:
        """Wait a while for the jobs to end."""
        self._jobs.put(None)
        with self._stopped:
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
        is_stopping = False
        try:
            job = self._jobs.get(timeout=_IDLE_S)
            is_stopping = job is None
        except queue.Empty:
            job = None
        with self._lock:
            self._idle -= 1
            if job is None:
                self._threads -= 1
                self._stopped.notify()
            if is_stopping:
                self._jobs.put(None)  # for the next thread
            elif not self._jobs.empty():
                self._grow()
        return job
