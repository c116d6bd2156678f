"""A receiver of webhooks on loopback, for the stories of alerts.

It works in the current folder, and writes its port to `port`. Each POST to /NAME adds its JSON
as a line to the file NAME, and each GET adds an empty line. While the file NAME.status exists, it
answers with that status, and adds the line to NAME.refused.
"""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    def answer(self, line: str) -> None:
        name = Path(self.path).name
        try:
            status = int(Path(f"{name}.status").read_text(encoding="utf-8"))
            name += ".refused"
        except (FileNotFoundError, ValueError):
            status = 200
        with Path(name).open("a", encoding="utf-8") as file:
            print(line, file=file)
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_GET(self) -> None:
        self.answer("")

    def do_POST(self) -> None:
        assert self.headers["Content-Type"] == "application/json"
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(json.dumps(json.loads(body.decode("utf-8"))))


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port), encoding="utf-8")
server.serve_forever()
