"""An ordinary server on $PORT, which knows nothing of Cell. It describes each request."""

import base64
import hashlib
import json
import os
import signal
import socket
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl

VERSION = os.environ.get("VERSION", "1")
SICK = "/tmp/sick"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    trailers: list[list[str]]

    def __getattr__(self, name: str) -> Any:
        if name.startswith("do_"):
            return self.serve
        raise AttributeError(name)

    def version_string(self) -> str:
        return os.environ.get("SERVER", "plain")

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def handle_expect_100(self) -> bool:
        return True

    def exactly(self, left: int) -> Iterator[bytes]:
        while left:
            piece = self.rfile.read(min(left, 1 << 20))
            if not piece:
                raise EOFError
            left -= len(piece)
            yield piece

    def body(self) -> Iterator[bytes]:
        self.trailers = []
        if self.headers.get("transfer-encoding") != "chunked":
            yield from self.exactly(int(self.headers.get("content-length", 0)))
            return
        while size := int(self.rfile.readline(), 16):
            yield from self.exactly(size)
            self.rfile.readline()
        while line := self.rfile.readline().strip():
            self.trailers.append(line.decode().split(": ", 1))

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Set-Cookie", "a=1")
        self.send_header("Set-Cookie", "b=2")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def describe(self) -> None:
        digest, size = hashlib.sha1(), 0
        for piece in self.body():
            digest.update(piece)
            size += len(piece)
        seen = {
            "version": VERSION,
            "instance": f"{os.environ.get('CELL_NODE')}/{os.environ.get('CELL_INSTANCE')}",
            "method": self.command,
            "target": self.requestline.split(" ")[1],
            "headers": [list(it) for it in self.headers.items()],
            "size": size,
            "sha1": digest.hexdigest(),
            "trailers": self.trailers,
        }
        self.answer(500 if VERSION == "broken" else 200, json.dumps(seen).encode())

    def events(self, is_endless: bool) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.wfile.write(b"9\r\ndata: 1\n\n\r\n")
        if is_endless:
            self.rfile.read()
        else:
            self.wfile.write(b"0\r\nX-Sum: 7\r\n\r\n")

    def duplex(self) -> None:
        """It answers before the request's end, and sends each piece back."""
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for piece in self.body():
            self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
        self.wfile.write(b"0\r\n\r\n")

    def websocket(self) -> None:
        """After the handshake, it sends each byte back."""
        key = self.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "websocket")
        self.send_header(
            "Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode()
        )
        self.end_headers()
        while piece := self.connection.recv(65536):
            self.wfile.write(piece)
        self.close_connection = True

    def dial(self, host: str, port: int, size: int) -> None:
        """Send bytes to another server, and say what has come back."""
        try:
            with socket.create_connection((host, port), timeout=30) as peer:
                peer.sendall(b"x" * size)
                peer.shutdown(socket.SHUT_WR)
                said = peer.makefile("rb").read()
        except OSError as error:
            said = type(error).__name__.encode()
        self.answer(200, said)

    def serve(self) -> None:
        path, _, text = self.path.partition("?")
        query = dict(parse_qsl(text))
        if path == "/up":
            is_site = self.headers["host"] == os.environ.get("SITE", "localhost")
            self.answer(200 if is_site and not os.path.exists(SICK) else 400)
        elif path == "/sicken":
            open(SICK, "w").close()
            self.answer(200)
        elif path in ("/events", "/endless"):
            self.events(path == "/endless")
        elif self.headers.get("upgrade") == "websocket":
            self.websocket()
        elif path.endswith("/duplex"):
            self.duplex()
        elif path == "/zeros":
            self.answer(200, bytes(int(query["size"])))
        elif path == "/raw":
            self.wfile.write(query["reply"].encode())
            self.close_connection = True
        elif path == "/unending":
            kind = query.get("type", "text/plain").encode()
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: %s\r\n\r\nrow 1\n" % kind)
            time.sleep(3600)
        elif path == "/dial":
            self.dial(query["host"], int(query["port"]), int(query.get("size", 1)))
        elif path == "/hang":
            os.kill(os.getpid(), signal.SIGSTOP)
        elif path == "/exit":
            os._exit(3)
        elif path == "/crash":
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nrow 1\n")
            os.kill(os.getpid(), 9)
        else:
            time.sleep(float(query.get("wait", 0)) if path == "/slow" else 0)
            self.describe()


class Server(ThreadingHTTPServer):
    request_queue_size = 256


Server((os.environ.get("ADDRESS", "127.0.0.1"), int(os.environ["PORT"])), Handler).serve_forever()
