"""chat.py URL TOKEN: send each line of stdin on the WebSocket /chat, and print what comes."""

import os
import socket
import struct
import sys
import threading


def send(sock: socket.socket) -> None:
    while line := os.read(0, 100):
        body = line.strip()
        sock.sendall(bytes([0x81, 0x80 | len(body), 0, 0, 0, 0]) + body)


def main() -> None:
    host, port = sys.argv[1].removeprefix("http://").split(":")
    sock = socket.create_connection((host, int(port)), timeout=60)
    sock.sendall(
        b"GET /chat HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s==\r\n"
        b"Authorization: Bearer %s\r\n\r\n" % (b"A" * 22, sys.argv[2].encode())
    )
    got = sock.makefile("rb")
    status = got.readline()
    assert b" 101 " in status, status
    while got.readline().strip():
        pass
    threading.Thread(target=send, args=(sock,), daemon=True).start()
    while (head := got.read(2))[0] == 0x81:
        print(got.read(head[1]).decode(), flush=True)
    print("close", *struct.unpack(">H", got.read(head[1])[:2]), flush=True)


main()
