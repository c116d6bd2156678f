"""chat_server.py FOLDER: a mock of chat completions. It writes FOLDER/port and FOLDER/asked.

The files FOLDER/review and FOLDER/test have its answers, or the name of a fault.
"""

import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

FOLDER = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    def reply(self, status: int, body: object) -> None:
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        key = self.headers["Authorization"]
        with (FOLDER / "asked").open("a") as log:
            print(json.dumps({"path": self.path, "key": key, **request}), file=log)
        answer = (FOLDER / request["response_format"]["json_schema"]["name"]).read_text().strip()
        if request["model"] == "strict" and "max_tokens" in request:
            self.reply(400, {"error": {"param": "max_tokens"}})
        elif answer == "silent":
            self.rfile.read(1)
        elif answer == "huge":
            self.reply(200, "x" * 2000000)
        elif answer == "401":
            self.reply(401, {"error": {"message": f"wrong: {key}"}})
        elif answer.isdigit():
            self.reply(int(answer), {"error": {"message": "no\x1b[2J"}})
        else:
            self.reply(200, {"choices": [{"message": {"content": answer}}]})


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
(FOLDER / "port").write_text(str(server.server_port))
server.serve_forever()
