"""A proxy on loopback port 3128. Writes the target of each tunnel to `tunnels`."""

import base64
import select
import socket
import socketserver
from http.server import BaseHTTPRequestHandler


class Handler(BaseHTTPRequestHandler):
    def do_CONNECT(self) -> None:
        if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"ada:p@ss").decode():
            self.send_error(407)
            return
        with open("tunnels", "a") as tunnels:
            print(self.path, file=tunnels)
        host, _, port = self.path.rpartition(":")
        try:
            server = socket.create_connection((host.strip("[]"), int(port)))
        except OSError:
            self.send_error(502)
            return
        self.send_response(200)
        self.end_headers()
        other = {server: self.connection, self.connection: server}
        with server:
            while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(data)


proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 3128), Handler)
open("tunnels", "w").close()
proxy.serve_forever()
