"""A few requests of Stripe's API, on loopback. tests/real/payment.bats has fuller servers.

It writes the file `port`, and lists each POST in `posts`, also one that fails.
Requests that match the pattern in the file `down` get 503.
With the file `then-down`, a change of an intent takes effect, and then all requests get 503.
With the file `slow`, a refund takes a second. Idempotency keys are ignored.
One request renames the file `hold` to `held`, and waits until that is gone.
"""

import itertools
import json
import re
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

intents: dict[str, dict[str, Any]] = {}
refunds: list[dict[str, Any]] = []
numbers = itertools.count()


def get(path: list[str]) -> dict[str, Any]:
    if path[0] == "events":
        return {"pending_webhooks": int(path[1] == "evt_pending")}
    if path[0] == "refunds":
        return {"data": refunds}
    return intents[path[1]] if path[1:] else {"data": []}


def post(path: list[str], form: dict[str, str]) -> dict[str, Any]:
    if path[0] == "refunds":
        if Path("slow").exists():
            time.sleep(1)
        marks = {"cell_key": form["metadata[cell_key]"]}
        refunds.append({"status": "succeeded", "amount": int(form["amount"]), "metadata": marks})
        return refunds[-1]
    if not path[1:]:
        name = f"pi_a{next(numbers)}"
        intents[name] = {"id": name, "status": "requires_confirmation"}
        intents[name]["capture_method"] = form.get("capture_method")
        return intents[name]
    after = {"confirm": "succeeded", "capture": "succeeded", "cancel": "canceled"}
    if intents[path[1]]["capture_method"] == "manual":
        after["confirm"] = "requires_capture"
    intents[path[1]]["status"] = after[path[2]]
    if Path("then-down").exists():
        Path("then-down").rename("down")
    return intents[path[1]]


class Handler(BaseHTTPRequestHandler):
    def is_down(self) -> bool:
        try:
            return bool(re.search(Path("down").read_text().strip(), self.requestline))
        except FileNotFoundError:
            return False

    def do_GET(self) -> None:
        path = urlsplit(self.path).path.split("/")[2:]
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()))
        if self.command == "POST":
            with open("posts", "a") as file:
                print(path[-1], file=file)
        if Path("hold").exists():
            Path("hold").rename("held")
            while Path("held").exists():
                time.sleep(0.05)
        body = None
        if not self.is_down():
            body = post(path, form) if self.command == "POST" else get(path)
        if body is None or self.is_down():
            self.send_error(503)
            return
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    do_POST = do_GET


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port))
server.serve_forever()
