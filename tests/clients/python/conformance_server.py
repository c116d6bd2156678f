"""The server of conformance.proto. The argument "async" chooses async handlers."""

import asyncio
import collections
import sys
import threading
from collections.abc import AsyncIterator, Iterator

import cell
from conformance import (
    AsyncConformanceClient,
    AsyncConformanceServicer,
    CallInfo,
    ConformanceClient,
    ConformanceServicer,
    Empty,
    Request,
    Requests,
    Response,
    Responses,
)
from description import describe

POLL_S = 0.005

counters: collections.Counter[str] = collections.Counter()
counters_lock = threading.Lock()


def increment(name: str) -> None:
    if name:
        with counters_lock:
            counters[name] += 1


def obey(request: Request, context: cell.Context) -> None:
    if request.HasField("health"):
        cell.set_health(request.health)
    for name, value in context.values if request.mirror else []:
        context.add_header(name, value)
        context.add_trailer(f"t-{name}", value)
    if request.HasField("fail"):
        kind = type(cell.Error.from_status(request.fail.code))
        raise kind(request.fail.text, details=[request.fail])
    if request.crash:
        raise RuntimeError(request.crash)


def key_of(request: Request, context: cell.Context) -> cell.Metadata | None:
    key = context.idempotency_key
    return cell.Metadata(idempotency_key=key) if request.forward.pass_key else None


def call_info(context: cell.Context) -> CallInfo:
    caller, remaining = context.caller, context.time_remaining()
    return CallInfo(
        timeout_ms=None if remaining is None else int(remaining * 1000),
        trace=bytes(context.trace or b""),
        idempotency_key=context.idempotency_key,
        principal=context.principal,
        cell=caller.cell,
        node=caller.node,
        instance=caller.instance,
        uid=caller.uid,
        outside=caller.is_outside,
        owner=caller.is_owner,
        tenant=context.value("tenant"),
    )


def respond(request: Request, context: cell.Context) -> Response:
    values = request.values if request.HasField("values") else None
    return Response(
        count=counters[request.read],
        values=values,
        description=describe(values) if values else None,
        padding=bytes(request.padding_bytes),
        info=call_info(context),
    )


class Plain(ConformanceServicer):
    def unary(self, request: Request, context: cell.Context) -> Response:
        increment(request.increment)
        try:
            while request.wait_for and not counters[request.wait_for]:
                context.sleep(POLL_S)
        except (cell.CancelledError, cell.DeadlineExceededError):
            increment(request.wait_for + ".cancelled")
            raise
        if request.wait_for_drain:
            context.wait_for_drain()
        obey(request, context)
        if request.HasField("forward"):
            with ConformanceClient(request.forward.cell) as client:
                return client.unary(request.forward.request, metadata=key_of(request, context))
        return respond(request, context)

    idempotent = unary

    def notify(self, request: Request, context: cell.Context) -> Empty:
        self.unary(request, context)
        return Empty()

    def download(self, request: Requests, context: cell.Context) -> Iterator[Response]:
        return self.converse(iter(request.requests), context)

    def upload(self, requests: Iterator[Request], context: cell.Context) -> Responses:
        return Responses(responses=self.converse(requests, context))

    def converse(self, requests: Iterator[Request], context: cell.Context) -> Iterator[Response]:
        for request in requests:
            yield self.unary(request, context)


class Async(AsyncConformanceServicer):
    async def unary(self, request: Request, context: cell.Context) -> Response:
        increment(request.increment)
        try:
            while request.wait_for and not counters[request.wait_for]:
                await asyncio.sleep(POLL_S)
        except asyncio.CancelledError:
            increment(request.wait_for + ".cancelled")
            raise
        if request.wait_for_drain:
            await context.wait_for_drain_async()
        obey(request, context)
        if request.HasField("forward"):
            async with AsyncConformanceClient(request.forward.cell) as client:
                metadata = key_of(request, context)
                return await client.unary(request.forward.request, metadata=metadata)
        return respond(request, context)

    idempotent = unary

    async def notify(self, request: Request, context: cell.Context) -> Empty:
        await self.unary(request, context)
        return Empty()

    async def download(self, request: Requests, context: cell.Context) -> AsyncIterator[Response]:
        for each in request.requests:
            yield await self.unary(each, context)

    async def upload(self, requests: AsyncIterator[Request], context: cell.Context) -> Responses:
        return Responses(responses=[each async for each in self.converse(requests, context)])

    async def converse(
        self, requests: AsyncIterator[Request], context: cell.Context
    ) -> AsyncIterator[Response]:
        async for request in requests:
            yield await self.unary(request, context)


if __name__ == "__main__":
    cell.serve(Async() if sys.argv[1:] == ["async"] else Plain())
