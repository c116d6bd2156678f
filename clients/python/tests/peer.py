"""A mock peer that a test scripts frame by frame. It shares no code with the runtime."""

import enum
import socket
import struct
import tempfile
import threading
import unittest
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any, NamedTuple

from sample import Note

PATIENCE_S = 60  # only a failing test waits this long
HEADER = struct.Struct("<IBBHQIIQ")
MORE, METADATA = 2, 8
EVERY_CALL = 2**64 - 1

Kind = enum.IntEnum("Kind", "HELLO REQUEST REPLY ERROR ONE_WAY ITEM END CANCEL CREDIT GOAWAY")


class Frame(NamedTuple):
    kind: int
    call: int = 0
    body: bytes = b""
    code: int = 0
    flags: int = 0
    total: int = 0
    channel: int = 0
    timeout: int = 0

    def __bytes__(self) -> bytes:
        fields = self.channel, self.kind, self.flags, self.call, self.code, self.total, self.timeout
        return HEADER.pack(len(self.body), *fields) + self.body


def hello(
    *, version: int = 1, message_max: int = 1 << 24, calls_max: int = 99, window: int = 9999
) -> Frame:
    return Frame(
        Kind.HELLO, 0, struct.pack("<HIIIQQ", version, message_max, calls_max, window, 0, 0)
    )


def note(text: str) -> bytes:
    return Note(text=text).SerializeToString()


def spawn(function: Callable[..., object], *args: object, **keywords: object) -> Future[Any]:
    """Run a function in a thread that cannot keep a failed test alive."""
    future: Future[Any] = Future()

    def run() -> None:
        try:
            future.set_result(function(*args, **keywords))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


class Peer:
    def __init__(self, sock: socket.socket) -> None:
        sock.settimeout(PATIENCE_S)
        self.sock = sock
        self.input = sock.makefile("rb")

    def send(self, *frames: Frame) -> None:
        self.sock.sendall(b"".join(map(bytes, frames)))

    def read(self) -> Frame:
        length, channel, kind, flags, call, code, total, timeout = HEADER.unpack(
            self.input.read(32)
        )
        return Frame(kind, call, self.input.read(length), code, flags, total, channel, timeout)

    def expect(self, kind: Kind) -> Frame:
        frame = self.read()
        assert frame.kind == kind, f"expected {kind!r}, got {frame}"
        return frame

    def expect_close(self) -> None:
        assert self.input.read() == b""

    def echo(self, request: Frame | None = None) -> None:
        request = request or self.expect(Kind.REQUEST)
        self.send(Frame(Kind.REPLY, request.call, request.body))

    def close(self) -> None:
        self.input.close()
        self.sock.close()


class PeerTest(unittest.TestCase):
    """Has a run directory in which the cell "sample" listens."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.rundir = Path(folder.name)
        self.listener = self.listen("cells/sample.sock")

    def listen(self, name: str) -> socket.socket:
        (self.rundir / name).parent.mkdir(exist_ok=True)
        listener = socket.create_server(str(self.rundir / name), family=socket.AF_UNIX)
        listener.settimeout(PATIENCE_S)
        self.addCleanup(listener.close)
        return listener

    def accept_silently(self, listener: socket.socket | None = None) -> Peer:
        peer = Peer((listener or self.listener).accept()[0])
        self.addCleanup(peer.close)
        return peer

    def accept(self, listener: socket.socket | None = None, /, **limits: int) -> Peer:
        peer = self.accept_silently(listener)
        peer.expect(Kind.HELLO)
        peer.send(hello(**limits))
        return peer

    def assert_text(self, call: Future[Any], text: str) -> None:
        self.assertEqual(call.result(PATIENCE_S).text, text)

    def assert_fails(self, call: Future[Any], error: type[Exception], pattern: str = "") -> None:
        self.assertRaisesRegex(error, pattern, call.result, PATIENCE_S)
