"""The threads that run plain handlers."""

import threading
import unittest

from cell._workers import Workers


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
