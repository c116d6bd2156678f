"""The asyncio client of conformance.proto."""

import asyncio
import functools
from collections.abc import Callable

import cell
from commands import counted_requests, options, run
from conformance import AsyncConformanceClient, Command, Report

client_of = functools.cache(AsyncConformanceClient)


async def interfere(command: Command, cancel: Callable[[], object]) -> None:
    if command.HasField("meanwhile"):
        await client_of(command.cell).unary(command.meanwhile)
    if command.cancel:
        cancel()


async def unary(client: AsyncConformanceClient, command: Command, report: Report) -> None:
    stub = client.unary if command.rpc == Command.Rpc.UNARY else client.idempotent
    calls = asyncio.gather(*(stub(request, **options(command)) for request in command.requests))
    await interfere(command, calls.cancel)
    try:
        report.responses.extend(await calls)
    except asyncio.CancelledError:
        raise cell.CancelledError from None


async def download(client: AsyncConformanceClient, command: Command, report: Report) -> None:
    stream = client.download(requests=command.requests, **options(command))
    async for response in stream:
        report.responses.append(response)
        if len(report.responses) == 1:
            await interfere(command, stream.cancel)


async def converse(client: AsyncConformanceClient, command: Command, report: Report) -> None:
    async with client.converse(**options(command)) as stream:
        for request in command.requests:
            await stream.send(request)
            report.responses.append(await anext(stream))
        await stream.close_send()
        report.responses.extend([response async for response in stream])


async def execute(command: Command, report: Report) -> None:
    client = client_of(command.cell)
    match command.rpc:
        case Command.Rpc.UNARY | Command.Rpc.IDEMPOTENT:
            await unary(client, command, report)
        case Command.Rpc.NOTIFY:
            for request in command.requests:
                await client.notify(request, **options(command))
        case Command.Rpc.NOTIFY_ONE_WAY:
            for request in command.requests:
                await client.notify_one_way(request, **options(command))
        case Command.Rpc.DOWNLOAD:
            await download(client, command, report)
        case Command.Rpc.UPLOAD:
            reply = await client.upload(counted_requests(command, report), **options(command))
            report.responses.extend(reply.responses)
        case Command.Rpc.CONVERSE:
            await converse(client, command, report)


if __name__ == "__main__":
    loop = asyncio.new_event_loop()
    run(lambda command, report: loop.run_until_complete(execute(command, report)))
