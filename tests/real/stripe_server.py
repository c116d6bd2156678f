"""localstripe on loopback, with faults. Usage: stripe_server.py MOCK_SOCKET

stripe-mock gets a copy of each request, and the file `requests` has its verdicts.
localstripe ignores idempotency keys, and cannot search. These files change the server:

    keys     it repeats the answer to a known key, as Stripe does for a day
    search   it can search; if the file says "late", it finds nothing
    drop     "SHARE PATTERN": this share of the matching requests loses its reply
    down     "PATTERN": matching requests get 503
    hold     "PATTERN": replies to matching requests wait, and `held` lists them
    then-down  a dropped reply writes `down`, for all requests
"""

import asyncio
import random
import re
import socket
import sys
from pathlib import Path

import aiohttp
from aiohttp import web
from aiohttp.typedefs import Handler
from localstripe.resources import PaymentIntent, Store, store
from localstripe.server import app

answers: dict[str, tuple[bytes, int, str]] = {}


def setting(name: str) -> str | None:
    try:
        return Path(name).read_text().strip()
    except FileNotFoundError:
        return None


def append(name: str, line: str) -> None:
    with open(name, "a") as file:
        print(line, file=file)


async def judge(request: web.Request, body: bytes) -> None:
    async with aiohttp.ClientSession(connector=aiohttp.UnixConnector(sys.argv[1])) as session:
        url = f"http://localhost{request.raw_path}"
        reply = await session.request(
            request.method, url, headers=request.headers, data=body or None
        )
        path = re.sub(r"pi_\w+", "ID", request.path)
        reason = "" if reply.ok else f" {await reply.json()}"
        append("requests", f"{reply.status} {request.method} {path}{reason}")


def search(query: str) -> web.Response:
    match = re.fullmatch(r"metadata\['(\w+)'\]:'(\w+)'", query)
    assert match, query
    found = [
        it._export()
        for it in list(store.values())
        if isinstance(it, PaymentIntent) and it.metadata.get(match[1]) == match[2]
    ]
    return web.json_response({"data": [] if setting("search") == "late" else found})


async def answer(request: web.Request, body: bytes, handler: Handler) -> web.StreamResponse:
    if request.path.endswith("/search") and setting("search") is not None:
        return search(request.query["query"])
    if request.method != "POST" or setting("keys") is None:
        return await handler(request)
    key = request.headers["Idempotency-Key"]
    if key not in answers:
        reply = await handler(request)
        assert isinstance(reply, web.Response)
        answers[key] = (body, reply.status, reply.text or "")
    first_body, status, text = answers[key]
    if body != first_body:
        return web.json_response({"error": {"type": "idempotency_error"}}, status=400)
    return web.json_response(text=text, status=status)


@web.middleware
async def faults(request: web.Request, handler: Handler) -> web.StreamResponse:
    # The story's own requests have no version.
    if "Stripe-Version" not in request.headers:
        return await handler(request)
    line = f"{request.method} {request.path}"
    body = await request.read()
    if re.search(setting("down") or "^$", line):
        return web.Response(status=503)
    reply = await answer(request, body, handler)
    await asyncio.shield(judge(request, body))
    while re.search(setting("hold") or "^$", line):
        append("held", line)
        await asyncio.sleep(0.1)
    share, pattern = (setting("drop") or "0 .").split(" ", 1)
    if request.transport and re.search(pattern, line) and random.random() < float(share):
        append("dropped", line)
        if setting("then-down") is not None:
            Path("down").write_text(".")
        request.transport.abort()
    return reply


# It would write all objects to one fixed file after each change.
Store.dump_to_disk = lambda self: None
app.middlewares.insert(0, faults)
listener = socket.create_server(("127.0.0.1", 0))
append("port", str(listener.getsockname()[1]))
web.run_app(app, sock=listener, print=None, shutdown_timeout=1)
