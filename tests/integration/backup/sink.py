"""Stands for InfluxDB and Mixpanel: it accepts each request. Its port is in `sink.port`."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ANSWER = b'{"code": 200, "status": "OK", "results": [{"statement_id": 0}]}'


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Length", str(len(ANSWER)))
        self.end_headers()
        self.wfile.write(ANSWER)


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("sink.port").write_text(str(server.server_port), encoding="utf-8")
server.serve_forever()
