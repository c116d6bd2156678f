"""usage: http_idle.py PID URL 1|2 COUNT CERTIFICATE

Opens COUNT connections of HTTP/1.1 or HTTP/2, and makes one request on each.
Prints the resident KiB of the server's process before that, and while all are open.
"""

import os
import socket
import ssl
import sys
from pathlib import Path
from urllib.parse import urlsplit

BATCH = 50  # requests in flight
REPLY = b'{"text":"haaaaaaa"}'


def frame(kind: int, flags: int, stream: int, body: bytes = b"") -> bytes:
    return len(body).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, stream]) + body


HTTP1 = b"GET /echo/7 HTTP/1.1\r\nHost: localhost\r\n\r\n"
# The preface, empty settings, and the same request in HPACK.
HTTP2 = (
    b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    + frame(4, 0, 0)
    + frame(1, 5, 1, b"\x82\x86\x44\x07/echo/7\x41\x09localhost")
)


def resident_kib(pid: str) -> str:
    return Path(f"/proc/{pid}/status").read_text().split("VmRSS:")[1].split()[0]


def wait_for_reply(connection: socket.socket) -> None:
    got = b""
    while REPLY not in got:
        more = connection.recv(4096)
        if not more:
            sys.exit(f"http_idle.py: a connection closed after {got!r}")
        got += more


def main() -> None:
    pid, url, version, count, certificate = sys.argv[1:]
    place = urlsplit(url)
    tls = ssl.create_default_context(cafile=certificate)
    tls.set_alpn_protocols(["h2" if version == "2" else "http/1.1"])

    def ask() -> socket.socket:
        connection = socket.create_connection((place.hostname, place.port or 0), timeout=30)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if place.scheme == "https":
            connection = tls.wrap_socket(connection, server_hostname="localhost")
        connection.sendall(HTTP2 if version == "2" else HTTP1)
        return connection

    before = resident_kib(pid)
    connections: list[socket.socket] = []
    while len(connections) < int(count):
        batch = [ask() for _ in range(min(BATCH, int(count) - len(connections)))]
        for connection in batch:
            wait_for_reply(connection)
        connections += batch
    if len(os.listdir(f"/proc/{pid}/fd")) < len(connections):
        sys.exit("http_idle.py: the server has closed some connections")
    print(before, resident_kib(pid))


main()
