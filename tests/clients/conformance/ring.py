"""Peers on rings that send whatever a test tells them to."""

import fcntl
import mmap
import os
import socket
import struct
import time

HEADER = struct.Struct("<IBBHQIIQ")
HELLO, REQUEST, REPLY = 1, 2, 3
METADATA = 8
OFFERS = 5  # context and rings
SIZE = 65536
SEALS = fcntl.F_SEAL_SEAL | fcntl.F_SEAL_SHRINK | fcntl.F_SEAL_GROW
# The places of one side's indices, in words.
TAIL, HEAD, SLEEPING, SIDE = 0, 16, 32, 48


def method_hash(name: str) -> int:
    value = 2166136261
    for byte in name.encode():
        value = (value ^ byte) * 16777619 % 2**32
    return value


def greet(stream: socket.socket) -> int:
    """Exchange hellos, and return the peer's offers."""
    hello = struct.pack("<HIIIQQB", 1, SIZE, 1024, SIZE, 0, 0, OFFERS)
    stream.sendall(HEADER.pack(len(hello), 0, HELLO, 0, 0, 0, 0, 0) + hello)
    return stream.recv(HEADER.size + len(hello), socket.MSG_WAITALL)[-1]


class Ring:
    """It polls, and sends too little to wrap around."""

    def __init__(self, lifeline: socket.socket, fds: list[int], side: int, code: int) -> None:
        self.lifeline, self._fds, self._side, self._code = lifeline, fds, side, code
        memory = memoryview(mmap.mmap(fds[0], 0))
        words = memory[2 * SIZE :].cast("Q")
        self._out, self._in = memory[side * SIZE :], memory[(1 - side) * SIZE :]
        self.own, self.peer = words[side * SIDE :], words[(1 - side) * SIDE :]
        self._last_id = 0

    def close(self) -> None:
        self.lifeline.close()
        for fd in self._fds:
            os.close(fd)

    def publish(self, tail: int) -> None:
        self.own[TAIL] = tail
        os.eventfd_write(self._fds[2 - self._side], 1)

    def block_bell(self) -> None:
        """Ask to be woken, by a doorbell that blocks. Nobody has rung it yet."""
        bell = self._fds[1 + self._side]
        os.eventfd_write(bell, 2**64 - 2)
        os.set_blocking(bell, True)
        self.own[SLEEPING] = 1

    def send(self, body: bytes = b"", kind: int = 0, flags: int = 0, step: int = 1) -> None:
        self._last_id += step
        kind = kind or (REQUEST, REPLY)[self._side]
        header = HEADER.pack(len(body), 0, kind, flags, self._last_id, self._code, len(body), 0)
        frame, tail = header + body + bytes(-len(body) % 8), self.own[TAIL]
        self._out[tail : tail + len(frame)] = frame
        self.publish(tail + len(frame))

    def receive(self) -> tuple[int, bytes]:
        """The code and the body of the next frame."""
        head = self.own[HEAD]
        while self.peer[TAIL] == head:
            time.sleep(0.001)
        length, *_, code, _, _ = HEADER.unpack_from(self._in, head)
        self.own[HEAD] = head + HEADER.size + length + -length % 8
        return code, bytes(self._in[head + HEADER.size :][:length])

    def call(self) -> tuple[int, bytes]:
        self.send()
        return self.receive()


def connect(name: str, method: str) -> Ring:
    stream = socket.socket(socket.AF_UNIX)
    stream.connect(f"{os.environ['CELL_RUNDIR']}/cells/{name}.sock")
    greet(stream)
    return Ring(stream, socket.recv_fds(stream, HEADER.size, 3)[1], 0, method_hash(method))


def listen(name: str) -> socket.socket:
    path = f"{os.environ['CELL_RUNDIR']}/cells/{name}.sock"
    return socket.create_server(path, family=socket.AF_UNIX)


def accept(listener: socket.socket, seals: int = SEALS) -> Ring:
    stream, _ = listener.accept()
    assert greet(stream) == OFFERS
    memfd = os.memfd_create("mock", os.MFD_ALLOW_SEALING | os.MFD_CLOEXEC)
    os.ftruncate(memfd, 2 * SIZE + 4096)
    fcntl.fcntl(memfd, fcntl.F_ADD_SEALS, seals)
    fds = [memfd, *(os.eventfd(0, os.EFD_NONBLOCK | os.EFD_CLOEXEC) for _ in range(2))]
    socket.send_fds(stream, [HEADER.pack(0, 0, HELLO, 0, 0, 1, 0, 0)], fds)
    return Ring(stream, fds, 1, 0)
