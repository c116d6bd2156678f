"""hold.py URL PATH [HEADER...]: open a WebSocket, send one message, and wait for the close.

It prints the status, the subprotocol, each message, and the close.
"""

import socket
import struct
import sys


def main() -> None:
    place = sys.argv[1].removeprefix("http://")
    host, port = place.split(":")
    sock = socket.create_connection((host, int(port)), timeout=60)
    lines = [f"GET {sys.argv[2]} HTTP/1.1", f"Host: {place}", *sys.argv[3:]]
    lines += ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"]
    lines += [f"Sec-WebSocket-Key: {'A' * 22}==", "", ""]
    sock.sendall("\r\n".join(lines).encode())
    got = sock.makefile("rb")
    status = int(got.readline().split()[1])
    print(status, flush=True)
    while line := got.readline().strip().decode():
        if line.startswith("Sec-WebSocket-Protocol:"):
            print(line, flush=True)
    if status != 101:
        return
    sock.sendall(b"\x81\x82\0\0\0\0{}")
    while (head := got.read(2))[0] == 0x81:
        print(got.read(head[1]).decode(), flush=True)
    body = got.read(head[1])
    print("close", *struct.unpack(">H", body[:2]), body[2:].decode(), flush=True)


main()
