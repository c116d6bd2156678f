"""crowd.py URL PATH HUNDREDS: open event streams, count their statuses, and keep them open."""

import collections
import signal
import socket
import sys


def main() -> None:
    host, port = sys.argv[1].removeprefix("http://").split(":")
    request = f"GET {sys.argv[2]} HTTP/1.1\r\nHost: x\r\n\r\n".encode()
    held: list[socket.socket] = []
    statuses: collections.Counter[int] = collections.Counter()
    for _ in range(int(sys.argv[3])):
        batch = [socket.create_connection((host, int(port)), timeout=60) for _ in range(100)]
        for sock in batch:
            sock.sendall(request)
        statuses.update(int(sock.recv(1000).split()[1]) for sock in batch)
        held += batch
    print(sorted(statuses.items()), flush=True)
    signal.pause()


main()
