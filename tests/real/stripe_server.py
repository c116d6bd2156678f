"""localstripe on loopback, with faults. Usage: stripe_server.py MOCK_SOCKET

stripe-mock gets a copy of each request, and the file `requests` has its verdicts.
localstripe ignores idempotency keys, and cannot search. These files change the server:

    keys     it repeats the answer to a known key, as Stripe does for a day
    search   it can search; if the file says "late", it finds nothing
    drop     "SHARE PATTERN": this share of the matching requests loses its reply
    down     "PATTERN": matching requests get 503
    hold     "PATTERN": replies to matching requests wait, and `held` lists them
    then-down  a dropped reply writes `down`, for all requests
    lose     "SHARE": this share of the webhooks is never sent

It also lacks disputes, off_session, the events of refunds, and lists that begin with the newest
item. This file adds them. POST /bank/disputes and /bank/refunds add or change one, as a bank does.
GET /bank/books has the sums of each paid intent.
"""

import asyncio
import random
import re
import socket
import sys
from pathlib import Path
from typing import Any

import aiohttp
from aiohttp import web
from aiohttp.typedefs import Handler
from localstripe import webhooks
from localstripe.resources import Event, PaymentIntent, Refund, Store, StripeObject, store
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


class Dispute(StripeObject):
    object = "dispute"
    _id_prefix = "du_"


def all_of(kind: str) -> list[Any]:
    return [it for it in store.values() if it.object == kind]


def page(request: web.Request) -> web.Response:
    query = request.query
    items = all_of(request.path.removeprefix("/v1/").removesuffix("s"))[::-1]
    if "payment_intent" in query:
        items = [it for it in items if it.payment_intent == query["payment_intent"]]
    if "types[]" in query:
        items = [it for it in items if it.type in query.getall("types[]")]
    items = [it for it in items if it.created >= int(query.get("created[gte]", 0))]
    if "starting_after" in query:
        items = items[[it.id for it in items].index(query["starting_after"]) + 1 :]
    limit = int(query["limit"])
    data = [it._export() for it in items[:limit]]
    return web.json_response({"data": data, "has_more": len(items) > limit})


async def bank_set(request: web.Request) -> web.Response:
    form = await request.post()
    is_dispute = request.match_info["name"] == "disputes"
    if "id" in form:
        item = (Dispute if is_dispute else Refund)._api_retrieve(form["id"])
    elif is_dispute:
        item = Dispute()
        item.payment_intent, item.amount = form["payment_intent"], int(str(form["amount"]))
    else:
        item = Refund(payment_intent=form["payment_intent"], amount=form["amount"])
    item.status = form["status"]
    kind = "refund.failed" if item.status == "failed" else "refund.updated"
    if is_dispute:
        kind = "charge.dispute.closed" if "id" in form else "charge.dispute.created"
    webhooks.schedule_webhook(Event(kind, item))
    return web.json_response(item._export())


async def bank_books(_: web.Request) -> web.Response:
    books = {
        it.id: {"reference": it.metadata["reference"], "captured": it.amount}
        | {"refunded": 0, "refund_pending": 0, "refund_failed": 0, "charged_back": 0}
        for it in all_of("payment_intent")
        if it.status == "succeeded"
    }
    for it in all_of("refund"):
        books[it.payment_intent]["refund_failed" if it.status == "failed" else "refunded"] += (
            it.amount
        )
        if it.status == "pending":
            books[it.payment_intent]["refund_pending"] += it.amount
    for it in all_of("dispute"):
        if it.status == "lost":
            books[it.payment_intent]["charged_back"] += it.amount
    return web.json_response(list(books.values()))


def refund_create(**data: Any) -> Refund:
    refund = Refund(**data)
    webhooks.schedule_webhook(Event("refund.created", refund))
    return refund


async def webhook_send(event: Event, send: Any = webhooks._send_webhook) -> None:
    if random.random() < float(setting("lose") or 0):
        append("lost", event.type)
    else:
        await send(event)


async def confirm(request: web.Request) -> web.Response:
    return web.json_response(PaymentIntent._api_confirm(request.path.split("/")[3])._export())


async def answer(request: web.Request, body: bytes, handler: Handler) -> web.StreamResponse:
    if request.path.endswith("/search") and setting("search") is not None:
        return search(request.query["query"])
    if request.method == "GET" and re.fullmatch(
        "/v1/(payment_intents|refunds|disputes|events)", request.path
    ):
        return page(request)
    if body == b"off_session=true":
        handler = confirm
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
    if re.search(setting("down") or "^$", f"{request.method} {request.path_qs}"):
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
Refund._api_create = refund_create
webhooks._send_webhook = webhook_send
app.router.add_get("/bank/books", bank_books)
app.router.add_post("/bank/{name}", bank_set)
app.middlewares.insert(0, faults)
listener = socket.create_server(("127.0.0.1", 0))
append("port", str(listener.getsockname()[1]))
web.run_app(app, sock=listener, print=None, shutdown_timeout=1)
