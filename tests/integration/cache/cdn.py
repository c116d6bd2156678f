"""A mock of a CDN's purges, and a proxy that can delay a reply. It prints its port.

usage: cdn.py FOLDER [HOST:PORT]

A purge is a line of FOLDER/purges, or of FOLDER/refused while FOLDER/status has another status.
With HOST:PORT, requests go there. A reply that finds the file FOLDER/hold renames it to
FOLDER/held, and waits until that has gone.
"""
import http.client
import http.server
import json
import pathlib
import sys
import time

folder = pathlib.Path(sys.argv[1])


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, headers=(), body=b""):
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def forward(self):
        server = http.client.HTTPConnection(sys.argv[2])
        server.request(self.command, self.path, headers=dict(self.headers))
        reply = server.getresponse()
        return reply.status, reply.getheaders(), reply.read()

    def do_GET(self):
        if len(sys.argv) < 3:
            return self.answer(200)
        reply = self.forward()
        if (folder / "hold").exists():
            held = folder / "held"
            (folder / "hold").rename(held)
            while held.exists():
                time.sleep(0.005)
        self.answer(*reply)

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        try:
            status = int((folder / "status").read_text())
        except (OSError, ValueError):
            status = self.forward()[0] if len(sys.argv) > 2 else 200
        line = {name.lower(): value for name, value in self.headers.items()}
        line.update(method=self.command, path=self.path, body=json.loads(body or "null"))
        with open(folder / ("purges" if status == 200 else "refused"), "a") as log:
            print(json.dumps(line), file=log)
        self.answer(status, [("location", "/elsewhere")])

    do_PURGE = do_POST


with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
    print(listener.server_port, flush=True)
    listener.serve_forever()
