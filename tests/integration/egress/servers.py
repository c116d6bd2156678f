"""Web servers on loopback. Writes their ports to `ports`, and each request to `seen`."""
import contextlib
import hashlib
import os
import socket
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Iterator
from urllib.parse import unquote


def note(line: str) -> None:
    with open("seen", "a") as seen:
        print(line, file=seen)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def pieces(self) -> Iterator[bytes]:
        if self.headers["Transfer-Encoding"] != "chunked":
            yield self.rfile.read(int(self.headers["Content-Length"] or 0))
            return
        while size := int(self.rfile.readline(), 16):
            yield self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()

    def answer(self, body: bytes, status: int = 200, **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def serve(self) -> None:
        note(f"{self.connection.getsockname()[1]} {self.command} {self.path}")
        verb, _, rest = self.path[1:].partition("/")
        body = b"".join(self.pieces())
        if verb.isdigit():
            self.answer(b"", int(verb), Location=unquote(rest) or self.path)
        elif verb == "port":
            self.answer(b"%d" % self.client_address[1])
        elif verb == "count":
            self.answer(b"".join(b"%07d\n" % i for i in range(int(rest))))
        elif verb == "sum":
            self.answer(hashlib.sha256(body).hexdigest().encode())
        elif verb == "drop":
            self.close_connection = True
        elif verb == "silent":
            self.rfile.read(1)
            note("silent ended")
        elif verb in ("endless", "headers"):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n" + b"\r\n" * (verb == "endless"))
            while True:
                self.wfile.write(b"a: %s\r\n" % (b"b" * 999))
        else:
            shown = [self.command, self.path, self.headers["X-Key"], self.headers["Content-Type"]]
            self.answer(" ".join(map(str, [*shown, body.decode()])).encode(), Note="caf\xe9")

    do_GET = do_HEAD = do_POST = do_PUT = serve


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self) -> None:
        self.socket.bind(self.server_address)  # without the usual lookup of its name


def start(certificate: str = "") -> int:
    server = Server((os.environ.get("SERVERS_ADDRESS", "127.0.0.1"), 0), Handler)
    port = server.socket.getsockname()[1]
    # The name localhost also leads to ::1, so that port must be ours, too.
    with contextlib.suppress(OSError):
        held.append(socket.socket(socket.AF_INET6))
        held[-1].bind(("::1", port))
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, "key.pem")
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever).start()
    return port


held = [socket.socket()]
held[0].bind(("127.0.0.1", 0))
with open("ports.new", "w") as ports:
    print(start(), start(), start(), start("right.pem"), start("other.pem"), start("own.pem"),
          held[0].getsockname()[1], file=ports)
os.rename("ports.new", "ports")
