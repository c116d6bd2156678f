"""compare.py CELL-URL NGINX-URL COUNT: generated requests reach server.py alike through both.

Each exception here is a difference that cell-services(7) names.
No request has trailers, which nginx drops and Cell passes.
"""

import http.client
import json
import random
import socket
import sys
from typing import Any
from urllib.parse import urlsplit

VERBS = ["GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND", "QUERY", "M-SEARCH", "MY_OWN"]
SEGMENTS = ["a", "B", "", ".", "..", "%2F", "%2e%2e", "%20", "%C3%A9", "%ff", "%2561", "a;b=c", "a:b",
            "a+b", "~!$&'()*,=@", "[1]", "{x}", "|", "\\", "a" * 900]
QUERIES = ["", "?", "?a=1&a=2", "?a=%00%zz", "??/../", "?a=b+c;d", "?" + "q" * 2000]
NAMES = ["Accept", "Accept-Encoding", "Authorization", "Content-Type", "Content-Encoding", "Cookie",
         "If-Match", "Origin", "Range", "X-A", "x-a", "Api_Key", "Idempotency-Key", "Traceparent",
         "Access-Control-Request-Method", "Keep-Alive", "X-Forwarded-For", "X-Real-IP"]
VALUES = ["a", "gzip", "a=1; b=2", "a,  b", "a\tb", '"q\\"', "caf\xe9", " padded ", "v" * 1500]
SIZES = [0, 1, 100, 65535, 65536, 65537, 300000]
REPEATABLE = ["X-A", "x-a", "Cookie", "Accept"]


def generate(chance: random.Random) -> bytes:
    path = "/x/y/z/w/" + "/".join(chance.choices(SEGMENTS, k=chance.randrange(4)))
    lines = [f"{chance.choice(VERBS)} {path}{chance.choice(QUERIES)} HTTP/1.1", "Host: a.test"]
    for name in chance.sample(NAMES, chance.randrange(6)):
        count = chance.choice([1, 2]) if name in REPEATABLE else 1
        lines += [f"{name}: {chance.choice(VALUES)}" for _ in range(count)]
    body = chance.randbytes(chance.choice(SIZES))
    framing = chance.choice(["none", "length", "chunks"])
    if framing == "none":
        body = b""
    elif framing == "length":
        lines.append(f"Content-Length: {len(body)}")
    else:
        lines.append("Transfer-Encoding: chunked")
        step = chance.choice([1000, 70000])
        parts = [body[at : at + step] for at in range(0, len(body), step)] + [b""]
        body = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in parts)
    return "\r\n".join(lines + ["", ""]).encode("latin-1") + body


def ask(door: socket.socket, request: bytes) -> dict[str, Any]:
    door.sendall(request)
    reply = http.client.HTTPResponse(door)
    reply.begin()
    body = reply.read()
    if reply.status != 200:
        sys.exit(f"{door.getpeername()}: {reply.status} {body!r} for {request[:300]!r}")
    seen = json.loads(body)
    headers: dict[str, list[str]] = {}
    for name, value in seen["headers"]:
        headers.setdefault(name.lower(), []).append(value)
    if "cookie" in headers:
        headers["cookie"] = ["; ".join(headers["cookie"])]
    return {**seen, "headers": headers, "instance": None, "cookies": reply.headers.get_all("set-cookie")}


def main() -> None:
    urls = [urlsplit(url) for url in sys.argv[1:3]]
    cell, nginx = (socket.create_connection((url.hostname, url.port), timeout=120) for url in urls)
    for seed in range(int(sys.argv[3])):
        request = generate(random.Random(seed))
        ours, theirs = ask(cell, request), ask(nginx, request)
        if ours != theirs:
            sys.exit(f"seed {seed}:\nCell:  {ours}\nnginx: {theirs}")


main()
