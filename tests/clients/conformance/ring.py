"""A client on rings that sends whatever a case tells it to."""

import mmap
import os
import socket
import struct
import time

HEADER = struct.Struct("<IBBHQIIQ")
HELLO, REQUEST = 1, 2
METADATA = 8
OFFERS = 5  # context and rings
SIZE = 65536
# The places of the indices, in words.
TAIL, HEAD, SERVER_TAIL = 0, 16, 48


def method_hash(name: str) -> int:
    value = 2166136261
    for byte in name.encode():
        value = (value ^ byte) * 16777619 % 2**32
    return value


class Ring:
    """It polls, and sends too little to wrap around."""

    def __init__(self, name: str, method: str) -> None:
        self._method = method_hash(method)
        self.lifeline = socket.socket(socket.AF_UNIX)
        self.lifeline.connect(f"{os.environ['CELL_RUNDIR']}/cells/{name}.sock")
        hello = struct.pack("<HIIIQQB", 1, SIZE, 1024, SIZE, 0, 0, OFFERS)
        self.lifeline.sendall(HEADER.pack(len(hello), 0, HELLO, 0, 0, 0, 0, 0) + hello)
        self.lifeline.recv(HEADER.size + len(hello), socket.MSG_WAITALL)
        _, self._fds, _, _ = socket.recv_fds(self.lifeline, HEADER.size, 3)
        self._memory = mmap.mmap(self._fds[0], 0)
        self.indices = memoryview(self._memory)[2 * SIZE :].cast("Q")
        self.last_id = 0

    def close(self) -> None:
        self.lifeline.close()
        for fd in self._fds:
            os.close(fd)

    def store(self, index: int, value: int) -> None:
        self.indices[index] = value
        os.eventfd_write(self._fds[2], 1)

    def send(self, body: bytes = b"", kind: int = REQUEST, flags: int = 0, step: int = 1) -> None:
        self.last_id += step
        words = len(body), 0, kind, flags, self.last_id, self._method, len(body), 0
        frame = HEADER.pack(*words) + body + bytes(-len(body) % 8)
        tail = self.indices[TAIL]
        self._memory[tail : tail + len(frame)] = frame
        self.store(TAIL, tail + len(frame))

    def call(self) -> tuple[int, bytes]:
        self.send()
        return self.receive()

    def receive(self) -> tuple[int, bytes]:
        """The code and the body of the next frame."""
        head = self.indices[HEAD]
        while self.indices[SERVER_TAIL] == head:
            time.sleep(0.001)
        length, *_, code, _, _ = HEADER.unpack_from(self._memory, SIZE + head)
        start = SIZE + head + HEADER.size
        self.indices[HEAD] = head + HEADER.size + length + -length % 8
        return code, self._memory[start : start + length]
