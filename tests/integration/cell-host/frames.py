"""Frames of cell-protocol(7), for both ends of cell-host."""

import asyncio
import os
import struct
from collections import defaultdict
from typing import NamedTuple

HELLO, REQUEST, REPLY, ERROR, ONE_WAY, ITEM, END, CANCEL, CREDIT, GOAWAY = range(1, 11)
MEMFD, MORE, METADATA = 1, 2, 8
HEADER = struct.Struct("<IBBHQIIQ")
FRAGMENT = 30720
ITEM_COST = 32
WINDOW = 256 << 10
MESSAGE_MAX = 16 << 20
SCRIPT = "cell.script.v1.Script/"


class Frame(NamedTuple):
    kind: int
    call: int
    body: bytes = b""
    code: int = 0
    flags: int = 0
    timeout_ns: int = 0
    channel: int = 0


def method_hash(name: str) -> int:
    value = 2166136261
    for byte in name.encode():
        value = (value ^ byte) * 16777619 % 2**32
    return value


def field(number: int, value: bytes) -> bytes:
    head, size = [number << 3 | 2], len(value)
    while size > 127:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes([*head, size]) + value


def text(value: object) -> bytes:
    return field(1, str(value).encode())


def text_of(message: bytes) -> str:
    """The first field of a message: a string of less than 128 bytes."""
    return message[2 : 2 + message[1]].decode()


class Peer:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.fragments: dict[int, list[Frame]] = defaultdict(list)
        hello = struct.pack("<HIIIQQ", 1, MESSAGE_MAX + 1024, 65536, WINDOW, 0, 0)
        self.send(Frame(HELLO, 0, hello))

    def send(self, frame: Frame) -> None:
        flags, total, timeout = frame.flags, len(frame.body), frame.timeout_ns
        for at in range(0, total or 1, FRAGMENT):
            part = frame.body[at : at + FRAGMENT]
            flags |= MORE if at + FRAGMENT < len(frame.body) else 0
            words = (frame.channel, frame.kind, flags, frame.call, frame.code, total, timeout)
            self.writer.write(HEADER.pack(len(part), *words) + part)
            flags = total = timeout = 0

    async def receive(self) -> Frame:
        """The next whole message. Raises EOFError at the end of the stream."""
        while True:
            header = HEADER.unpack(await self.reader.readexactly(HEADER.size))
            length, channel, kind, flags, call, code, _, timeout = header
            body = await self.reader.readexactly(length)
            self.fragments[call].append(Frame(kind, call, body, code, flags, timeout, channel))
            if not flags & MORE:
                parts = self.fragments.pop(call)
                if kind != HELLO:
                    return parts[0]._replace(body=b"".join(part.body for part in parts))


async def dial(name: str) -> Peer:
    """Connect through connect.sock. Raises ConnectionRefusedError with the status and text."""
    reader, writer = await asyncio.open_unix_connection(os.environ["CELL_RUNDIR"] + "/connect.sock")
    writer.write(name.encode() + b"\n")
    length, *_ = HEADER.unpack(await reader.readexactly(HEADER.size))
    hello = await reader.readexactly(length)
    if not any(hello[2:]):
        length, *_, code, _, _ = HEADER.unpack(await reader.readexactly(HEADER.size))
        raise ConnectionRefusedError(f"{code} {(await reader.readexactly(length)).decode()}")
    return Peer(reader, writer)
