"""What both conformance clients share: commands from stdin, and reports to stdout."""

import sys
from collections.abc import Callable, Iterator
from typing import TypedDict

import cell
from conformance import Command, Report, Request, Status
from description import describe


class Options(TypedDict):
    timeout: float | None
    metadata: cell.Metadata


def options(command: Command) -> Options:
    trace = cell.Trace.from_bytes(command.trace) if command.trace else None
    metadata = cell.Metadata(trace=trace, idempotency_key=command.idempotency_key or None)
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
        report.descriptions.extend(
            describe(each.values) for each in report.responses if each.HasField("values")
        )
        encoded = report.SerializeToString()
        sys.stdout.buffer.write(len(encoded).to_bytes(4, "little") + encoded)
        sys.stdout.buffer.flush()
