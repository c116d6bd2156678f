"""A few requests of Stripe's API, on loopback. tests/real/payment.bats has fuller servers.

It writes the file `port`, and lists each POST in `posts`, also one that fails.
Requests that match the pattern in the file `down` get 503.
With the file `then-down`, a change of an intent takes effect, and then all requests get 503.
With the file `slow`, a refund takes a second, and the disputes of an intent take three.
Idempotency keys are ignored, but `keys` lists those of refunds.
One request renames the file `hold` to `held`, and waits until that is gone.
Requests with the key in the file `hung` wait until that file is gone.
With the file `code`, each POST is refused with that code. So is a refund of 52.
With the file `error`, each POST gets that JSON as its error. `blocked` disables the account.
With the file `pending`, a new refund is pending. With `no-events`, a change makes no event.
The account lacks the intent whose id is in the file `gone`.
POST /set/refunds and /set/disputes add or change an object, as a bank or the dashboard does.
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
lists = {"payment_intents": intents, "refunds": {}, "disputes": {}, "events": {}}
numbers = itertools.count()
intent_numbers = itertools.count()
PAGE = 3


def text_of(name: str) -> str:
    try:
        return Path(name).read_text().strip()
    except FileNotFoundError:
        return ""


def note(name: str, line: str) -> None:
    with open(name, "a") as file:
        print(line, file=file)


def event_add(kind: str, item: dict[str, Any]) -> None:
    if not Path("no-events").exists():
        event = {"id": f"evt_a{next(numbers)}", "type": kind, "created": int(time.time())}
        lists["events"][event["id"]] = event | {"data": {"object": dict(item)}}


def page(name: str, query: dict[str, str]) -> dict[str, Any]:
    items = [it for it in lists[name].values() if it["id"] != text_of("gone")][::-1]
    if "payment_intent" in query:
        items = [it for it in items if it["payment_intent"] == query["payment_intent"]]
    if "created[gte]" in query:
        items = [it for it in items if it["created"] >= int(query["created[gte]"])]
    if "starting_after" in query:
        items = items[[it["id"] for it in items].index(query["starting_after"]) + 1 :]
    return {"data": items[:PAGE], "has_more": len(items) > PAGE}


def get(path: list[str], query: dict[str, str]) -> dict[str, Any]:
    if path == ["payment_intents", "search"]:  # Stripe's can be an hour behind
        return {"object": "search_result", "data": [], "has_more": False}
    if path == ["account"]:
        return {"charges_enabled": not Path("blocked").exists()}
    if path == ["disputes"] and "payment_intent" in query and Path("slow").exists():
        time.sleep(3)
    if not path[1:]:
        return page(path[0], query)
    if path[0] == "events":
        return {"pending_webhooks": int(path[1] == "evt_pending")}
    return intents[path[1]]


def item_set(name: str, form: dict[str, Any]) -> dict[str, Any]:
    item = lists[name].setdefault(form["id"], {})
    item.update(form)
    item["amount"] = int(item["amount"])
    event_add("refund.updated" if name == "refunds" else "charge.dispute.updated", item)
    return item


def post(path: list[str], form: dict[str, str]) -> dict[str, Any]:
    marks = {key[9:-1]: value for key, value in form.items() if key.startswith("metadata[")}
    if path[0] == "refunds":
        if Path("slow").exists():
            time.sleep(1)
        status = "pending" if Path("pending").exists() else "succeeded"
        refund = {"id": f"re_a{len(lists['refunds'])}", "status": status, "metadata": marks}
        refund = item_set("refunds", form | refund)
        note("refunded", form["amount"])
        return refund
    if not path[1:]:
        name = f"pi_a{next(intent_numbers)}"
        intents[name] = form | {"id": name, "status": "requires_confirmation", "metadata": marks}
        intents[name] |= {"amount": int(form["amount"]), "created": int(time.time())}
        return intents[name]
    intent = intents[path[1]]
    after = {"confirm": "succeeded", "capture": "succeeded", "cancel": "canceled"}
    if intent["capture_method"] == "manual":
        after["confirm"] = "requires_capture"
    if intent["payment_method"] == "pm_card_authenticationRequired" and "off_session" not in form:
        after["confirm"] = "requires_action"
    intent["status"] = after[path[2]]
    if intent["status"] == "succeeded":
        event_add("payment_intent.succeeded", intent)
    if Path("then-down").exists():
        Path("then-down").rename("down")
    return intent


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
        if url.path.startswith("/set/"):
            self.reply(200, item_set(path[0], form))
            return
        if self.command == "POST" and text_of("error"):
            self.reply(400, {"error": json.loads(text_of("error"))})
            return
        if self.command == "POST":
            note("posts", path[-1])
            code = text_of("code")
        if self.command == "POST" and path == ["refunds"]:
            note("offered", form["amount"])
            note("keys", self.headers["Idempotency-Key"])
            if form["amount"] == "52":
                code = "charge_disputed"
            while text_of("mode") == "stalls":
                time.sleep(0.05)
        while self.headers["Authorization"] == f"Bearer {text_of('hung')}":
            time.sleep(0.05)
        if code:
            self.reply(400, {"error": {"type": "invalid_request_error", "code": code}})
            return
        if path == ["payment_intents", text_of("gone")]:
            self.reply(404, {"error": {"type": "invalid_request_error", "code": "resource_missing"}})
            return
        if Path("hold").exists() and path != ["events"]:
            Path("hold").rename("held")
            while Path("held").exists():
                time.sleep(0.05)
        body = None
        if not self.is_down():
            body = post(path, form) if self.command == "POST" else get(path, dict(parse_qsl(url.query)))
        if body is None or self.is_down():
            self.send_error(503)
            return
        self.reply(200, body | {"livemode": "_live_" in self.headers.get("Authorization", "")})

    do_POST = do_GET


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port))
server.serve_forever()
