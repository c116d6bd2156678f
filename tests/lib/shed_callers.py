"""Callers of the deployed cell hello, for the stories of shedding.

steady STOP   as steady_caller.c, with the Python runtime: Tally/Add until the file STOP exists
rules NODE    frame by frame: which connections of Trial are shed; hello has shed_ms 20
"""

import asyncio
import os
import sys
import time

TOP = os.environ["CELL_TOP"]
sys.path += [f"{TOP}/clients/python/src", f"{TOP}/tests/integration/cell-host"]

import frames
from frames import Frame, Peer

TRIAL = "cell.trial.v1.Trial/"
OLD_S = 0.05


def steady(stop: str) -> None:
    import cell
    from google.protobuf.empty_pb2 import Empty

    add = cell.Method("cell.tally.v1.Tally/Add", Empty, Empty)
    answered = 0
    with cell.Client(os.environ.get("CALLED", "hello")) as client:
        while not os.path.exists(stop):
            client._unary(add, Empty(), {}, None, None)
            answered += 1
            time.sleep(int(os.environ.get("PAUSE_MS", "2")) / 1000)
    print(answered)


async def is_shed_by(peer: Peer, call: int, method: str = TRIAL + "Once", channel: int = 0) -> bool:
    peer.send(Frame(frames.REQUEST, call, b"", frames.method_hash(method), channel=channel))
    frame = await peer.receive()
    is_shed = frame.kind == frames.GOAWAY
    if is_shed:
        assert (frame.call, frame.code) == (2**64 - 1, 0), frame
        frame = await peer.receive()
    assert (frame.kind, frame.call) == (frames.REPLY, call), frame
    return is_shed


async def frames_until_echo(peer: Peer) -> list[int]:
    """Send an item on the stream with id 1. Returns the kinds of the frames before its echo."""
    peer.send(Frame(frames.ITEM, 1, frames.text("still here")))
    kinds = []
    while (frame := await peer.receive()).kind != frames.ITEM:
        kinds.append(frame.kind)
    assert frames.text_of(frame.body) == "still here"
    return kinds


async def rules(node: str) -> None:
    pinned = await frames.dial(f"hello@{node}")
    chat, poster = await frames.dial("hello"), await frames.dial("hello")
    crowd = [await frames.dial("hello") for _ in range(40)]
    await asyncio.sleep(OLD_S)

    assert not await is_shed_by(pinned, 1)
    assert not await is_shed_by(poster, 1, "cell.ops.v1.Ops/Ping", 2)
    chat.send(Frame(frames.REQUEST, 1, b"", frames.method_hash(TRIAL + "Chat")))
    assert frames.GOAWAY in await frames_until_echo(chat)
    await asyncio.sleep(OLD_S)
    assert not await is_shed_by(chat, 2)
    assert frames.GOAWAY not in await frames_until_echo(chat)

    began = time.monotonic()
    poster.send(Frame(frames.ONE_WAY, 2, b"", frames.method_hash(TRIAL + "Note")))
    assert not await is_shed_by(poster, 3) or time.monotonic() - began > 0.01

    await asyncio.sleep(OLD_S)
    began = time.monotonic()
    n_shed = sum(await asyncio.gather(*(is_shed_by(peer, 1) for peer in crowd)))
    assert 1 <= n_shed <= 1 + (time.monotonic() - began) * 200, n_shed


if sys.argv[1] == "steady":
    steady(sys.argv[2])
else:
    asyncio.run(asyncio.wait_for(rules(sys.argv[2]), 30))
