"""A program for cell-host that does as it is told, also wrong things: see script.proto.

Usage: program.py [SERVICE]. SIGUSR1 opens the gate at which some calls wait.
"""

import asyncio
import contextlib
import mmap
import os
import signal
import socket
import struct
import sys
import time
from collections import Counter
from collections.abc import AsyncIterator
from pathlib import Path

import frames
from frames import Frame, Peer, field, method_hash, text, text_of

NOT_FOUND, CANCELLED = 5, 1
counts: Counter[str] = Counter()
settings: dict[str, str] = {}
kept: list[object] = []
gate = asyncio.Event()


class Call:
    def __init__(self, host: Peer, request: Frame) -> None:
        self.host, self.request, self.body = host, request, request.body
        self.inbox: asyncio.Queue[Frame] = asyncio.Queue()
        self.credits: asyncio.Queue[int] = asyncio.Queue()
        self.credit = frames.WINDOW
        self.metadata: dict[int, bytes] = {}
        if request.flags & frames.METADATA:
            at, end = 2, 2 + int.from_bytes(self.body[:2], "little")
            while at < end:
                tag, size = struct.unpack_from("<BH", self.body, at)
                self.metadata[tag] = self.body[at + 3 : at + 3 + size]
                at += 3 + size
            self.body = self.body[end:]
        self.task = asyncio.create_task(self.run())

    def send(self, kind: int, body: bytes = b"", code: int = 0) -> None:
        self.host.send(Frame(kind, self.request.call, body, code, channel=self.request.channel))

    async def put(self, item: bytes) -> None:
        while self.credit <= 0:
            self.credit += await self.credits.get()
        self.credit -= len(item) + frames.ITEM_COST
        counts["sent"] += 1
        self.send(frames.ITEM, item)

    async def items(self) -> AsyncIterator[bytes]:
        while (frame := await self.inbox.get()).kind == frames.ITEM:
            self.send(frames.CREDIT, code=len(frame.body) + frames.ITEM_COST)
            yield frame.body

    async def run(self) -> None:
        try:
            reply = await handle(self, METHODS[self.request.code])
            self.send(frames.END if reply is None else frames.REPLY, reply or b"")
        except (LookupError, ConnectionRefusedError) as error:
            self.send(frames.ERROR, str(error).encode(), NOT_FOUND)


async def pass_gate() -> None:
    counts["arrived"] += 1
    await gate.wait()


async def greet(cell: str) -> str:
    peer = await frames.dial(cell)
    with contextlib.closing(peer.writer):
        method = method_hash("cell.greeter.v1.Greeter/Greet")
        peer.send(Frame(frames.REQUEST, 1, text("Ada"), method))
        return text_of((await peer.receive()).body)


async def echo_through(cell: str, size: int) -> bool:
    peer = await frames.dial(cell)
    with contextlib.closing(peer.writer):
        body = os.urandom(size)
        peer.send(Frame(frames.REQUEST, 1, body, method_hash(frames.SCRIPT + "Echo")))
        return (await peer.receive()).body == body


async def obey(call: Call, command: str) -> object:
    match command.split():
        case ["count", name]:
            return counts[name]
        case ["set", name, *words]:
            settings[name] = " ".join(words)
        case ["get", name]:
            return settings[name]
        case ["wait"]:
            await pass_gate()
        case ["nap"]:
            await asyncio.sleep(0.002)
        case ["fill", size]:
            await pass_gate()
            counts["filled"] += 1
            return "x" * int(size)
        case ["timeout"]:
            return call.request.timeout_ns
        case ["tag", tag]:
            return call.metadata.get(int(tag), b"").hex()
        case ["greet", cell, times]:
            return [await greet(cell) for _ in range(int(times))][-1]
        case ["echo", cell, size]:
            return await echo_through(cell, int(size))
        case ["shell", *words]:
            return os.system(" ".join(words))
        case ["exit", status]:
            os._exit(int(status))
        case ["hog"]:
            kept.append(b"x" * (1 << 30))
        case ["reserve", mib]:
            kept.append(mmap.mmap(-1, int(mib) << 20, flags=mmap.MAP_PRIVATE))
        case ["keep", mib]:
            kept.append(b"x" * (int(mib) << 20))
        case ["fork", count, *sizes]:
            for _ in range(int(count)):
                if os.fork() == 0:
                    kept.extend(b"y" * (int(mib) << 20) for mib in sizes)
                    time.sleep(600)
                    os._exit(0)
        case ["garbage"]:
            call.send(99)
        case ["close"]:
            call.host.writer.close()
        case _:
            raise LookupError(f"no command '{command}'")
    return "done"


async def handle(call: Call, method: str) -> bytes | None:
    match method:
        case "Schema":
            name = sys.argv[1] if sys.argv[1:] else frames.SCRIPT[:-1]
            return field(1, Path("schema").read_bytes()) + field(3, name.encode())
        case "Health":
            return field(2, settings["ill"].encode()) if settings.get("ill") else b"\x08\x01"
        case "SetLogLevel":
            settings["level"] = text_of(call.body)
            return b""
        case "Ping" | "Echo":
            counts["pings"] += method == "Ping"
            return call.body
        case "Do":
            return text(await obey(call, text_of(call.body)))
        case "Note":
            await pass_gate()
            counts["notes"] += 1
            return b""
        case "Sum":
            await pass_gate()
            count = 0
            async for item in call.items():
                if item == text("enough"):
                    break
                count += 1
            return text(count)
        case "Many":
            count, size = map(int, text_of(call.body).split())
            for number in range(count):
                await call.put(text(str(number).zfill(size)))
        case "Chat":
            async for item in call.items():
                await call.put(item)
    return None


METHODS = {
    method_hash(service + name): name
    for service, names in (
        ("cell.ops.v1.Ops/", "Schema Health SetLogLevel Ping"),
        (frames.SCRIPT, "Do Note Echo Many Sum Chat Guarded"),
    )
    for name in names.split()
}


async def serve(host: Peer) -> None:
    calls: dict[int, Call] = {}
    while True:
        frame = await host.receive()
        if frame.kind == frames.REQUEST:
            calls[frame.call] = Call(host, frame)
        elif frame.kind == frames.CREDIT:
            calls[frame.call].credits.put_nowait(frame.code)
        elif frame.kind != frames.CANCEL:
            counts["ends"] += frame.kind == frames.END
            calls[frame.call].inbox.put_nowait(frame)
        elif calls[frame.call].task.cancel():
            counts["cancelled"] += 1
            calls[frame.call].send(frames.ERROR, code=CANCELLED)


def on_loan(loans: socket.socket) -> None:
    """Log the methods of the loan. Then freeze, or answer with nonsense."""
    asyncio.get_running_loop().remove_reader(loans)
    packet = loans.recv(4096)
    *_, count = struct.unpack_from("<9Q", packet)
    names = sorted(METHODS[each] for each in struct.unpack_from(f"<{count}Q", packet, 72))
    print(f"lent: {' '.join(names)}.", flush=True)
    if os.environ["BORROW"] == "freeze":
        signal.raise_signal(signal.SIGSTOP)
    loans.send(packet[:16])


async def main() -> None:
    if "BORROW" in os.environ:
        loans = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        loans.connect(os.environ["CELL_RUNDIR"] + "/loans.sock")
        asyncio.get_running_loop().add_reader(loans, on_loan, loans)
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, gate.set)
    with contextlib.suppress(EOFError, ConnectionError):
        await serve(Peer(*await asyncio.open_unix_connection(os.environ["CELL_HOST_SOCKET"])))
    print(f"leaving after {counts['notes']} notes", end="", flush=True)
    if "stay" in settings:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        await asyncio.Event().wait()
    os._exit(0)


asyncio.run(main())
