"""A receiver that answers as it is told. It works in the current folder.

It writes its port to `port`, and one line for each request to `requests`. It appends the bodies
that it accepts to a file with the signal's name. The file `answer` has a status and a value for
Retry-After; it is used once.
"""

import http.server
import pathlib


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        answer = pathlib.Path("answer")
        status, after = answer.read_text().split() if answer.exists() else ("200", "0")
        answer.unlink(missing_ok=True)
        if status == "200":
            with open(pathlib.Path(self.path).name, "ab") as file:
                file.write(body)
        with open("requests", "a") as file:
            print(status, self.path, self.headers["Authorization"], file=file)
        self.send_response(int(status))
        self.send_header("Retry-After", after)
        self.send_header("Content-Length", "0")
        self.end_headers()


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
pathlib.Path("port").write_text(f"{server.server_port}\n")
server.serve_forever()
