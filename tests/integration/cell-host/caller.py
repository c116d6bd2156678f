"""Callers of the cell `script` that need single frames.

Usage: caller.py STORY HOST_PID [PROGRAM_PID]
"""

import asyncio
import os
import signal
import struct
import sys
import time
from collections import defaultdict

import frames
from frames import CANCEL, CREDIT, END, ERROR, ITEM, ONE_WAY, REPLY, REQUEST, Frame, text, text_of

DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED = 4, 8
HOST = int(sys.argv[2])


class Caller:
    def __init__(self, peer: frames.Peer) -> None:
        self.peer, self.last = peer, 0
        self.inbox: dict[int, list[Frame]] = defaultdict(list)

    def start(self, method: str, body: bytes = b"", kind: int = REQUEST, **more: int) -> int:
        self.last += 1
        code = frames.method_hash(frames.SCRIPT + method)
        self.peer.send(Frame(kind, self.last, body, code, **more))
        return self.last

    async def next(self, call: int) -> Frame:
        while not self.inbox[call]:
            frame = await self.peer.receive()
            self.inbox[frame.call].append(frame)
        return self.inbox[call].pop(0)

    async def count(self, name: str) -> int:
        return int(text_of((await self.next(self.start("Do", text(f"count {name}")))).body))

    async def until(self, name: str, count: int) -> None:
        while await self.count(name) < count:
            await asyncio.sleep(0.01)

    async def settled(self, name: str) -> int:
        """The count after many round trips, in which an unchecked sender would go on."""
        return [await self.count(name) for _ in range(200)][-1]


async def connect() -> Caller:
    return Caller(await frames.dial("script"))


def open_gate() -> None:
    os.kill(HOST, signal.SIGUSR1)


async def duplex(caller: Caller) -> None:
    call = caller.start("Chat")
    for item in b"", text("a"), os.urandom(100_000):
        caller.peer.send(Frame(ITEM, call, item))
        assert (await caller.next(call)).body == item
    caller.peer.send(Frame(END, call))
    assert await caller.next(call) == Frame(END, call)


async def slow_reader(caller: Caller) -> None:
    call = caller.start("Many", text("5000 1000"))
    await caller.until("sent", 1)
    assert await caller.settled("sent") <= 2 * frames.WINDOW // 1000
    for number in range(5000):
        item = (await caller.next(call)).body
        assert item == text(f"{number:01000}")
        caller.peer.send(Frame(CREDIT, call, code=len(item) + frames.ITEM_COST))
    assert await caller.next(call) == Frame(END, call)


async def slow_program(caller: Caller) -> None:
    call, item = caller.start("Sum"), bytes(frames.WINDOW - frames.ITEM_COST)
    caller.peer.send(Frame(ITEM, call, item))
    assert (await caller.next(call)).kind == CREDIT
    caller.peer.send(Frame(ITEM, call, item))
    await caller.settled("arrived")
    assert not caller.inbox[call]
    open_gate()
    assert (await caller.next(call)).kind == CREDIT
    caller.peer.send(Frame(END, call))
    assert (await caller.next(call)).body == text(2)


async def cancel(caller: Caller) -> None:
    for method in "Do", "Sum":
        other, before = await connect(), await caller.count("cancelled")
        body = text("wait") if method == "Do" else b""
        call = caller.start(method, body)
        other.start(method, body)
        await caller.until("arrived", before + 2)
        caller.peer.send(Frame(CANCEL, call))
        other.peer.writer.close()
        assert (await caller.next(call)).kind == ERROR
        await caller.until("cancelled", before + 2)
    assert await caller.count("ends") == 0


async def deadline(caller: Caller) -> None:
    hour = 3600 * 10**9
    reply = await caller.next(caller.start("Do", text("timeout"), timeout_ns=hour))
    assert round(int(text_of(reply.body)) / hour) == 1
    for method, body in ("Do", text("wait")), ("Chat", b""):
        call = caller.start(method, body, timeout_ns=50_000_000)
        assert (await caller.next(call)).code == DEADLINE_EXCEEDED
    await caller.until("cancelled", 2)


async def metadata(caller: Caller) -> None:
    tags = {1: bytes(range(25)), 2: b"alice", 3: b"key", 4: bytes(14)}
    block = b"".join(struct.pack("<BH", tag, len(value)) + value for tag, value in tags.items())
    seen = {}
    for tag in tags:
        body = struct.pack("<H", len(block)) + block + text(f"tag {tag}")
        reply = await caller.next(caller.start("Do", body, flags=frames.METADATA))
        seen[tag] = bytes.fromhex(text_of(reply.body))
    owner = struct.pack("<QIBB", 0, os.getuid(), 3, 0) + os.environ["NODE_NAME"].encode()
    assert seen == tags | {2: b"", 4: owner}, seen


async def largest(caller: Caller) -> None:
    body = os.urandom(frames.MESSAGE_MAX)
    for flags in 0, frames.MEMFD:
        assert (await caller.next(caller.start("Echo", body, flags=flags))).body == body
        refusal = await caller.next(caller.start("Echo", body + b"x", flags=flags))
        assert refusal.code == RESOURCE_EXHAUSTED


async def many_large(caller: Caller) -> None:
    other = await connect()
    calls = [other.start("Note", bytes(1 << 20)) for _ in range(40)]
    await caller.until("arrived", 32)
    assert await caller.settled("arrived") == 32
    open_gate()
    assert {(await other.next(call)).kind for call in calls} == {REPLY}


async def only_one_arrives(caller: Caller) -> None:
    await caller.until("arrived", 1)
    assert await caller.settled("arrived") == 1


async def large_callers(caller: Caller) -> None:
    """The cell has 128M. So it has room for one request of 5 MiB."""
    others = [await connect() for _ in range(4)]
    calls = [other.start("Note", bytes(5 << 20)) for other in others]
    await only_one_arrives(caller)
    open_gate()
    assert {(await other.next(call)).kind for other, call in zip(others, calls)} == {REPLY}


async def large_streams(caller: Caller) -> None:
    """A stream's request takes the room, but an endless stream does not keep it."""
    body = text("999999 1000") + frames.field(2, bytes(5 << 20))
    first, second = await connect(), await connect()
    began = time.monotonic()
    assert (await first.next(first.start("Many", body))).kind == ITEM
    assert (await second.next(second.start("Many", body))).kind == ITEM
    assert time.monotonic() - began >= 2.9


async def unread(caller: Caller) -> None:
    other = await connect()
    calls = [other.start("Do", text("fill 8000000")) for _ in range(20)]
    await caller.until("arrived", 20)
    open_gate()
    await caller.until("filled", 20)
    assert {(await other.next(call)).code for call in calls} == {0, RESOURCE_EXHAUSTED}


async def too_many(caller: Caller) -> None:
    others = [await connect() for _ in range(4)]
    calls = [(other, other.start("Note")) for other in others for _ in range(896)]
    while (await caller.next(caller.start("Echo"))).code != RESOURCE_EXHAUSTED:
        calls.append((caller, caller.start("Note")))
        await asyncio.sleep(0.1)
    open_gate()
    assert [(await other.next(call)).kind for other, call in calls].count(REPLY) >= 3584


async def posts(caller: Caller, count: int = 1100) -> None:
    for _ in range(count):
        caller.start("Note", kind=ONE_WAY)
    caller.peer.writer.close()
    await caller.peer.writer.wait_closed()


async def large_posts(caller: Caller) -> None:
    """The last of them finds no room. It is small enough to wait in the socket."""
    for size in [1 << 20] * 32 + [40_000]:
        caller.start("Note", bytes(size), ONE_WAY)
        await caller.peer.writer.drain()
    await posts(caller, 10)


async def frozen(caller: Caller) -> None:
    """The program freezes after the pulse that follows a new connection."""
    try:
        await caller.until("pings", 1)
        os.kill(int(sys.argv[3]), signal.SIGSTOP)
        while True:
            await caller.next(caller.start("Do", text("wait"), timeout_ns=50_000_000))
    except (EOFError, ConnectionError):
        pass


async def main() -> None:
    await globals()[sys.argv[1]](await connect())


asyncio.run(main())
