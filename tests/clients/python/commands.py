"""What both conformance clients share: commands from stdin, and reports to stdout."""

import sys
from collections.abc import Callable, Iterator
from typing import TypedDict

import cell
from conformance import Command, NamedValue, Report, Request, Status
from description import describe

reply = cell.ReplyMetadata()


class Options(TypedDict):
    timeout: float | None
    metadata: cell.Metadata


def options(command: Command) -> Options:
    trace = cell.Trace.from_bytes(command.trace) if command.trace else None
    values: dict[str, list[bytes]] = {}
    for each in command.named_values:
        values.setdefault(each.name, []).append(each.value)
    key = command.idempotency_key or None
    metadata = cell.Metadata(trace=trace, idempotency_key=key, values=values, reply=reply)
    return {"timeout": command.timeout_ms / 1000 or None, "metadata": metadata}


def counted_requests(command: Command, report: Report) -> Iterator[Request]:
    for request in command.requests:
        report.sent += 1
        yield request


def run(execute: Callable[[Command, Report], None]) -> None:
    while length := sys.stdin.buffer.read(4):
        command = Command.FromString(sys.stdin.buffer.read(int.from_bytes(length, "little")))
        report = Report()
        try:
            execute(command, report)
        except cell.Error as error:
            report.status.CopyFrom(Status(code=error.status, text=error.message))
            report.detail.CopyFrom(error.detail(Status) or Status())
        if command.named_values:
            got = reply.headers + reply.trailers
            report.metadata.extend(NamedValue(name=name, value=value) for name, value in got)
        report.descriptions.extend(
            describe(each.values) for each in report.responses if each.HasField("values")
        )
        encoded = report.SerializeToString()
        sys.stdout.buffer.write(len(encoded).to_bytes(4, "little") + encoded)
        sys.stdout.buffer.flush()
