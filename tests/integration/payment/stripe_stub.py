"""A few requests of Stripe's API, on loopback. tests/real/payment.bats has fuller servers.

It writes the file `port`, and lists each POST in `posts`, also one that fails.
Requests that match the pattern in the file `down` get 503.
With the file `then-down`, a change of an intent takes effect, and then all requests get 503.
With the file `slow`, a refund takes a second. Idempotency keys are ignored.
One request renames the file `hold` to `held`, and waits until that is gone.
Requests with the key in the file `hung` wait until that file is gone.
With the file `code`, each POST is refused with that code. So is a refund of 52.
The file `mode` has a word of due.bash. `offered` and `refunded` list the amounts of refunds.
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


def text_of(name: str) -> str:
    try:
        return Path(name).read_text().strip()
    except FileNotFoundError:
        return ""


def note(name: str, line: str) -> None:
    with open(name, "a") as file:
        print(line, file=file)


def get(path: list[str], query: dict[str, str]) -> dict[str, Any]:
    if path[0] == "events":
        return {"pending_webhooks": int(path[1] == "evt_pending")}
    if path[0] == "refunds":
        return {"data": [it for it in refunds if it["intent"] == query["payment_intent"]]}
    return intents[path[1]] if path[1:] else {"data": []}


def post(path: list[str], form: dict[str, str]) -> dict[str, Any]:
    if path[0] == "refunds":
        if Path("slow").exists():
            time.sleep(1)
        marks = {"cell_key": form["metadata[cell_key]"]}
        refund = {"status": "succeeded", "amount": int(form["amount"]), "metadata": marks}
        refunds.append(refund | {"intent": form["payment_intent"]})
        note("refunded", form["amount"])
        return refund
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
        if text_of("mode") == "down" or (text_of("mode") == "fails" and self.command == "POST"):
            return True
        try:
            return bool(re.search(Path("down").read_text().strip(), self.requestline))
        except FileNotFoundError:
            return False

    def reply(self, status: int, body: dict[str, Any]) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        path = url.path.split("/")[2:]
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()))
        code = ""
        if self.command == "POST":
            note("posts", path[-1])
            code = text_of("code")
        if self.command == "POST" and path == ["refunds"]:
            note("offered", form["amount"])
            if form["amount"] == "52":
                code = "charge_disputed"
            while text_of("mode") == "stalls":
                time.sleep(0.05)
        while self.headers["Authorization"] == f"Bearer {text_of('hung')}":
            time.sleep(0.05)
        if code:
            self.reply(400, {"error": {"type": "invalid_request_error", "code": code}})
            return
        if Path("hold").exists():
            Path("hold").rename("held")
            while Path("held").exists():
                time.sleep(0.05)
        body = None
        if not self.is_down():
            body = post(path, form) if self.command == "POST" else get(path, dict(parse_qsl(url.query)))
        if body is None or self.is_down():
            self.send_error(503)
            return
        self.reply(200, body)

    do_POST = do_GET


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port))
server.serve_forever()
