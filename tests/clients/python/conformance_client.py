"""The blocking client of conformance.proto."""

import contextvars
import functools
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import cell
from commands import counted_requests, options, run
from conformance import Command, ConformanceClient, Report

client_of = functools.cache(ConformanceClient)


def interfere(command: Command, cancel: Callable[[], None]) -> None:
    if command.HasField("meanwhile"):
        client_of(command.cell).unary(command.meanwhile)
    if command.cancel:
        cancel()


def unary(client: ConformanceClient, command: Command, report: Report) -> None:
    stub = client.unary if command.rpc == Command.Rpc.UNARY else client.idempotent
    if len(command.requests) == 1 and not (command.HasField("meanwhile") or command.cancel):
        report.responses.append(stub(command.requests[0], **options(command)))
        return
    call = functools.partial(stub, **options(command))
    with ThreadPoolExecutor(len(command.requests)) as pool, cell.CancelScope() as scope:
        futures = [pool.submit(contextvars.copy_context().run, call, r) for r in command.requests]
        interfere(command, scope.cancel)
        report.responses.extend([future.result() for future in futures])


def download(client: ConformanceClient, command: Command, report: Report) -> None:
    stream = client.download(requests=command.requests, **options(command))
    for response in stream:
        report.responses.append(response)
        if len(report.responses) == 1:
            interfere(command, stream.cancel)


def converse(client: ConformanceClient, command: Command, report: Report) -> None:
    with client.converse(**options(command)) as stream:
        for request in command.requests:
            stream.send(request)
            report.responses.append(next(stream))
        stream.close_send()
        report.responses.extend(list(stream))


def execute(command: Command, report: Report) -> None:
    client = client_of(command.cell)
    match command.rpc:
        case Command.Rpc.UNARY | Command.Rpc.IDEMPOTENT:
            unary(client, command, report)
        case Command.Rpc.NOTIFY:
            for request in command.requests:
                client.notify(request, **options(command))
        case Command.Rpc.NOTIFY_ONE_WAY:
            for request in command.requests:
                client.notify_one_way(request, **options(command))
        case Command.Rpc.DOWNLOAD:
            download(client, command, report)
        case Command.Rpc.UPLOAD:
            reply = client.upload(counted_requests(command, report), **options(command))
            report.responses.extend(reply.responses)
        case Command.Rpc.CONVERSE:
            converse(client, command, report)


if __name__ == "__main__":
    run(execute)
