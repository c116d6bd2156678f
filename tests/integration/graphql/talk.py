"""talk.py URL [STEP...]: open /graphql as a WebSocket, and take the steps in turn.

A number prints so many messages, or the close. @FILE waits until that file exists. Any other
step is sent, in one write with its neighbours. $HEADERS has more lines for the handshake.
"""

import os
import socket
import struct
import sys
import time
from typing import BinaryIO


def show(got: BinaryIO) -> None:
    kind, size = got.read(2)
    if size == 126:
        (size,) = struct.unpack(">H", got.read(2))
    elif size == 127:
        (size,) = struct.unpack(">Q", got.read(8))
    body = got.read(size)
    if kind == 0x88:
        print("close", *struct.unpack(">H", body[:2]), flush=True)
        sys.exit()
    print(body.decode(), flush=True)


def frame(text: bytes) -> bytes:
    if len(text) < 126:
        return struct.pack(">BB4x", 0x81, 0x80 | len(text)) + text
    return struct.pack(">BBH4x", 0x81, 0xFE, len(text)) + text


def main() -> None:
    place = sys.argv[1].removeprefix("http://")
    host, port = place.split(":")
    sock = socket.create_connection((host, int(port)), timeout=60)
    lines = ["GET /graphql HTTP/1.1", f"Host: {place}", *os.environ.get("HEADERS", "").splitlines()]
    lines += ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"]
    lines += ["Sec-WebSocket-Protocol: graphql-transport-ws", f"Sec-WebSocket-Key: {'A' * 22}=="]
    sock.sendall("\r\n".join([*lines, "", ""]).encode())
    got = sock.makefile("rb")
    status = int(got.readline().split()[1])
    if status != 101:
        print(status)
        return
    head = list(iter(lambda: got.readline().strip(), b""))
    # Python's gql needs this spelling.
    assert b"Sec-WebSocket-Protocol: graphql-transport-ws" in head
    unsent = b""
    for step in sys.argv[2:]:
        if not step.isdigit() and not step.startswith("@"):
            unsent += frame(step.encode())
            continue
        if unsent:
            sock.sendall(unsent)
            unsent = b""
        if step.isdigit():
            for _ in range(int(step)):
                show(got)
        else:
            deadline = time.monotonic() + 120
            while not os.path.exists(step[1:]) and time.monotonic() < deadline:
                time.sleep(0.05)


main()
