"""Clients among threads, signals, forks and the garbage collector."""

import asyncio
import contextlib
import itertools
import multiprocessing
import signal
import socket
import struct
import sys
import threading
from typing import Any

import cell
from peer import PATIENCE_S, Frame, Kind, Peer, PeerTest, hello, spawn
from sample import AsyncSampleClient, Note, SampleClient


def echo_all(sock: socket.socket) -> None:
    with contextlib.closing(Peer(sock)) as peer, contextlib.suppress(OSError, struct.error):
        peer.send(hello())
        while frame := peer.read():
            if frame.kind == Kind.REQUEST:
                peer.echo(frame)


def put(client: SampleClient, request: Note) -> None:
    assert client.put(request) == request


class Process(PeerTest):
    def setUp(self) -> None:
        super().setUp()
        self.client = SampleClient(rundir=self.rundir, timeout=PATIENCE_S)
        self.addCleanup(self.client.close)

    def serve_echo(self) -> None:
        def accept_all() -> None:
            while True:
                spawn(echo_all, self.listener.accept()[0])

        self.listener.settimeout(None)
        self.addCleanup(spawn(accept_all).exception, PATIENCE_S)
        self.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)

    def run_child(self, method: str, target: Any, *args: object) -> None:
        context: Any = multiprocessing.get_context(method)
        child = context.Process(target=target, args=args, daemon=True)
        child.start()
        self.serve_echo()
        child.join(PATIENCE_S)
        self.assertEqual(child.exitcode, 0)

    def test_threads_get_their_own_replies(self) -> None:
        def work(name: int) -> None:
            for i in range(30):
                put(self.client, Note(text=f"{name}/{i}"))

        self.serve_echo()
        for thread in [spawn(work, name) for name in range(16)]:
            thread.result(PATIENCE_S)

    def test_a_fork_leaves_a_call_in_flight_to_the_parent(self) -> None:
        def in_child() -> None:
            put(self.client, Note(text="child"))
            spawn(put, self.client, Note(text="its thread")).result(PATIENCE_S)
            self.assertRaisesRegex(cell.UnavailableError, "parent", next, stream)
            self.client.close()

        call, peer = spawn(self.client.put, text="parent"), self.accept()
        request = peer.read()
        stream = spawn(self.client.download).result(PATIENCE_S)
        self.run_child("fork", in_child)
        peer.echo(request)
        self.assert_text(call, "parent")

    def test_a_fork_leaves_the_loop_of_the_parent_working(self) -> None:
        client = AsyncSampleClient(rundir=self.rundir, timeout=PATIENCE_S)
        call, peer = spawn(asyncio.run, client.put(text="parent")), self.accept()
        request = peer.read()
        self.run_child("fork", lambda: asyncio.run(client.put()))
        peer.echo(request)
        self.assert_text(call, "parent")

    def test_a_connected_client_can_be_sent_to_a_subprocess(self) -> None:
        spawn(self.accept)
        self.client.connect()
        self.run_child("spawn", put, self.client, Note(text="child"))

    def test_ctrl_c_cancels_only_the_call_of_the_main_thread(self) -> None:
        def on_signal(*_: object) -> None:
            if not interrupts:
                interrupts.append(True)
                raise KeyboardInterrupt

        def press() -> bytes:
            peer = self.accept()
            peer.read()
            after = spawn(peer.input.read, 32)
            # Python misses a signal that comes just before a system call.
            while not returned.wait(0.01):
                signal.pthread_kill(main, signal.SIGINT)
            return bytes(after.result(PATIENCE_S))

        interrupts: list[bool] = []
        main, returned = threading.get_ident(), threading.Event()
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, on_signal))
        other, other_peer = spawn(self.client.put, text="other"), self.accept()
        pressed = spawn(press)
        self.assertRaises(KeyboardInterrupt, self.client.put)
        returned.set()
        self.assertIn(pressed.result(PATIENCE_S), (bytes(Frame(Kind.CANCEL, 1)), b""))
        other_peer.echo()
        self.assert_text(other, "other")

    def test_a_client_works_after_an_interrupt_at_any_point(self) -> None:
        countdown = 0

        def interrupt(frame: Any, event: str, argument: Any) -> None:
            """Raise where Python runs signal handlers: on entering Python, and on leaving C."""
            nonlocal countdown
            if event in ("call", "c_return") and frame.f_globals.get("__package__") == "cell":
                countdown -= 1
                if countdown == 0:
                    raise KeyboardInterrupt

        self.serve_echo()
        for point in itertools.count(1):
            put(self.client, Note(text=str(point)))
            countdown = point
            with contextlib.suppress(KeyboardInterrupt):
                sys.setprofile(interrupt)
                self.client.put(text="interrupted")
            sys.setprofile(None)
            if countdown > 0:
                break
        self.assertGreater(point, 50)

    def test_a_dropped_stream_is_cancelled(self) -> None:
        accepted = spawn(self.accept)
        self.client.download()
        peer = accepted.result(PATIENCE_S)
        peer.expect(Kind.REQUEST)
        peer.expect(Kind.CANCEL)

    def test_a_dropped_client_disconnects(self) -> None:
        accepted = spawn(self.accept)
        SampleClient(rundir=self.rundir).connect()
        accepted.result(PATIENCE_S).expect_close()

    def test_a_shield_keeps_a_cancellation_out(self) -> None:
        self.serve_echo()
        with cell.CancelScope() as scope, cell.CancelScope():
            scope.cancel()
            self.assertRaises(cell.CancelledError, self.client.put)
            with cell.CancelScope(shield=True):
                put(self.client, Note())
