"""What a case works with: one client, one server, and ways to look at both."""

import itertools
import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from processes import Client, until
from schema import PROGRAMS, Code, Fields, Message, evolved

C_CLIENT = PROGRAMS / "c/client"
C_SERVER = "reference"
# Every server may call this cell.
BACKEND = "conformance-c"

STREAMS = ("download", "upload", "converse")
RPCS = ("unary", *STREAMS)
KIB = 1024
MIB = 1024 * KIB

_serial = itertools.count()


def counters(n: int) -> list[str]:
    """Return the names of n unused counters."""
    return [f"counter{next(_serial)}" for _ in range(n)]


def equal(got: object, expected: object, what: str = "the result") -> None:
    if got == expected:
        return
    a, b = repr(got), repr(expected)
    start = max(0, len(os.path.commonprefix([a, b])) - 100)
    raise AssertionError(f"{what} differs\n     got {a[start:][:200]}\nexpected {b[start:][:200]}")


def checked(report: Message, expect: Code = Code.OK) -> Message:
    equal(Code(report.status.code), expect, f"the status ({report.status.text!r})")
    return report


class Pair:
    def __init__(self, client: Path, server: str) -> None:
        self.server = server
        self.client = Client(client)
        self.observer = Client(C_CLIENT)
        self.evolved = Client(PROGRAMS / "c/evolved", evolved)

    def kill_clients(self) -> None:
        for client in self.client, self.observer, self.evolved:
            client.kill()

    def start(self, rpc: str, *requests: Fields, **options: Any) -> None:
        """Have the client begin a call. The options are fields of Command."""
        options.setdefault("cell", self.server)
        self.client.send(rpc=f"RPC_{rpc.upper()}", requests=requests, **options)

    def finish(self, expect: Code = Code.OK) -> Message:
        return checked(self.client.receive(), expect)

    def call(self, rpc: str, *requests: Fields, expect: Code = Code.OK, **options: Any) -> Message:
        self.start(rpc, *requests, **options)
        return self.finish(expect)

    def _observe(self, request: Fields, cell: str | None) -> int:
        report = self.observer.execute(
            cell=cell or self.server, rpc="RPC_IDEMPOTENT", requests=[request]
        )
        return int(checked(report).responses[0].count)

    def count(self, counter: str, cell: str | None = None) -> int:
        return self._observe({"read": counter}, cell)

    def increment(self, counter: str, cell: str | None = None) -> None:
        self._observe({"increment": counter}, cell)

    def wait_for(self, counter: str, cell: str | None = None) -> None:
        until(lambda: self.count(counter, cell))


@dataclass
class Case:
    name: str
    # "client" or "server" if the case tests only that side. __main__.py has those for rings.
    side: str
    function: Callable[..., None]
    arguments: tuple[str, ...]


CASES: list[Case] = []


def case(*variants: str, side: str = "both") -> Callable[[Callable[..., None]], None]:
    """Register a case; or one for each variant, which it gets as its second argument."""

    def register(function: Callable[..., None]) -> None:
        claim = function.__name__.replace("_", " ")
        each_variant: list[tuple[str, ...]] = [(each,) for each in variants]
        for arguments in each_variant or [()]:
            CASES.append(Case(": ".join([claim, *arguments]), side, function, arguments))

    return register
