"""talk.py URL PATH MESSAGE...: send them on a WebSocket, and print what comes until its close.

The message "close" closes it, and "binary:HEX" is binary. $PROTOCOLS has the subprotocols.
"""

import os
import socket
import struct
import sys


def frame(text: str) -> bytes:
    first, body = (0x88, b"\x03\xe8") if text == "close" else (0x81, text.encode())
    if text.startswith("binary:"):
        first, body = 0x82, bytes.fromhex(text.removeprefix("binary:"))
    return bytes([first, 0x80 | len(body), 0, 0, 0, 0]) + body


def main() -> None:
    host, port = sys.argv[1].removeprefix("http://").split(":")
    sock = socket.create_connection((host, int(port)), timeout=60)
    protocols = os.environb.get(b"PROTOCOLS")
    offer = b"Sec-WebSocket-Protocol: %s\r\n" % protocols if protocols else b""
    sock.sendall(
        b"GET %s HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s==\r\n%s\r\n"
        % (sys.argv[2].encode(), b"A" * 22, offer)
    )
    got = sock.makefile("rb")
    assert b" 101 " in got.readline()
    while line := got.readline().decode().strip():
        if line.startswith("Sec-WebSocket-Protocol:"):
            print("protocol", line.split()[1])
    sock.sendall(b"".join(map(frame, sys.argv[3:])))
    while (head := got.read(2))[0] in (0x81, 0x82):
        body = got.read(head[1])
        print(body.decode() if head[0] == 0x81 else f"binary:{body.hex()}")
    body = got.read(head[1])
    print("close", *struct.unpack(">H", body[:2]), *body[2:].decode().split())
    got.read()


main()
