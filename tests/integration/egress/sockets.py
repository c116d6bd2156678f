"""Servers for outbound.bats, in its own network namespace. `seen` gets each connection."""

import socket
import socketserver
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def note(text: str) -> None:
    with open("seen", "a") as seen:
        print(text, file=seen)


class Web(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        note(self.headers["Host"])
        body = f"hello {self.headers['Host']}\n".encode()
        self.send_response(200)
        # Python sends no close_notify, so GnuTLS needs a length. Plain HTTP ends with its connection.
        if self.server is secure:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Echo(socketserver.StreamRequestHandler):
    """It speaks first, as MySQL does, and answers only after the client's last byte."""

    def handle(self) -> None:
        note("%s:%d" % self.connection.getsockname()[:2])
        self.wfile.write(b"ready\n")
        self.wfile.write(self.rfile.read())


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("right.pem", "key.pem")
secure = ThreadingHTTPServer(("0.0.0.0", 443), Web)
secure.socket = tls.wrap_socket(secure.socket, server_side=True)
plain = ThreadingHTTPServer(("0.0.0.0", 80), Web)
echoes = [socketserver.ThreadingTCPServer(("0.0.0.0", port), Echo) for port in (25, 5432)]
socketserver.ThreadingTCPServer.address_family = socket.AF_INET6
echoes.append(socketserver.ThreadingTCPServer(("::1", 26), Echo))
for server in [secure, plain, *echoes]:
    threading.Thread(target=server.serve_forever).start()
note("started")
