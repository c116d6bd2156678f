"""Basic authentication before a registry: login_proxy.py PORT REGISTRY USER:PASSWORD."""

import base64
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import Request, urlopen

port, registry, login = sys.argv[1:]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.headers["Authorization"] != "Basic " + base64.b64encode(login.encode()).decode():
            self.send_error(401)
            return
        headers = {"Content-Type": self.headers["Content-Type"]}
        with urlopen(Request(registry + self.path, body or None, headers)) as reply:
            self.send_response(reply.status)
            self.end_headers()
            self.wfile.write(reply.read())

    def do_POST(self) -> None:
        self.do_GET()


HTTPServer(("127.0.0.1", int(port)), Handler).serve_forever()
