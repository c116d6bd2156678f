"""The threads that run plain handlers."""

import threading
import unittest
from unittest import mock

from cell._workers import Workers, default_max_threads


class WorkersTest(unittest.TestCase):
    def test_a_discarded_job_leaves_the_queue(self) -> None:
        workers, gate = Workers(1), threading.Event()
        ran: list[str] = []

        def hold() -> None:
            gate.wait()

        workers.submit(1, hold)
        workers.submit(2, lambda: ran.append("discarded"))
        workers.submit(3, lambda: ran.append("kept"))
        workers.discard(2)
        gate.set()
        workers.stop(60)
        self.assertEqual(ran, ["kept"])

    def test_stacks_leave_half_of_a_memory_rlimit(self) -> None:
        with mock.patch("resource.getrlimit", return_value=(512 << 20, 512 << 20)):
            self.assertEqual(default_max_threads(), 32)
