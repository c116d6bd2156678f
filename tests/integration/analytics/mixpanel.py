"""A mock of Mixpanel's import API on loopback, by the rules of its documentation.

It works in the current folder. It writes `port`, adds each event to `events`, and the size of
each batch to `sizes`. The file `fault` may have a status, or `drop` to lose the next reply.
"""

import base64
import json
import re
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

LOGINS = {"/import?strict=1": b"sesame:", "/import?strict=1&project_id=7": b"robot:sesame"}
YEAR_1971_MS = 31_536_000_000


def wrong_field(properties: dict[str, Any]) -> str:
    if not re.fullmatch(r"[A-Za-z0-9-]{1,36}", properties["$insert_id"]):
        return "$insert_id"
    if properties["distinct_id"] in ("0", "anonymous", "null", None):
        return "distinct_id"
    if not YEAR_1971_MS <= properties["time"] <= (time.time() + 3600) * 1000:
        return "time"
    return ""


def append(name: str, value: object) -> None:
    with open(name, "a", encoding="utf-8") as file:
        print(json.dumps(value), file=file)


def take(events: list[dict[str, Any]]) -> dict[str, Any]:
    failed = []
    append("sizes", len(events))
    for index, event in enumerate(events):
        if field := wrong_field(event["properties"]):
            failed.append({"index": index, "field": field, "message": f"bad {field}"})
        else:
            append("events", event)
    reply: dict[str, Any] = {"code": 200, "num_records_imported": len(events) - len(failed)}
    if failed:
        reply.update(code=400, error="invalid events", failed_records=failed)
    return reply


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        login = base64.b64decode(self.headers["Authorization"].removeprefix("Basic "))
        fault = Path("fault").read_text(encoding="utf-8").strip()
        events = json.loads(body)
        reply: dict[str, Any]
        assert self.headers["Content-Type"] == "application/json"
        if login != LOGINS[self.path]:
            reply = {"code": 401, "error": "wrong login"}
        elif len(events) > 2000 or len(body) > 10_000_000:
            reply = {"code": 413, "error": "too large"}
        elif fault.isdigit():
            reply = {"code": int(fault), "error": "as wished"}
        else:
            reply = take(events)
        if fault == "drop":
            Path("fault").write_bytes(b"")
            return
        self.send_response(reply["code"])
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())


server = HTTPServer(("127.0.0.1", 0), Handler)
append("port", server.server_port)
server.serve_forever()
