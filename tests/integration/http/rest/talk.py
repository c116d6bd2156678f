"""talk.py URL PATH MESSAGE...: send them on a WebSocket, and print what comes until its close.

The message "close" closes it.
"""

import socket
import struct
import sys


def frame(text: str) -> bytes:
    first, body = (0x88, b"\x03\xe8") if text == "close" else (0x81, text.encode())
    return bytes([first, 0x80 | len(body), 0, 0, 0, 0]) + body


def main() -> None:
    host, port = sys.argv[1].removeprefix("http://").split(":")
    sock = socket.create_connection((host, int(port)), timeout=60)
    sock.sendall(
        b"GET %s HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s==\r\n\r\n"
        % (sys.argv[2].encode(), b"A" * 22)
    )
    got = sock.makefile("rb")
    assert b" 101 " in got.readline()
    while got.readline().strip():
        pass
    sock.sendall(b"".join(map(frame, sys.argv[3:])))
    while (head := got.read(2))[0] == 0x81:
        print(got.read(head[1]).decode())
    body = got.read(head[1])
    print("close", *struct.unpack(">H", body[:2]), *body[2:].decode().split())
    got.read()


main()
