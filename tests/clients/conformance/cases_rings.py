"""Cases for the languages that use rings. They count events, and measure no time."""

import json
import time
from pathlib import Path

from cases_calls import forward
from pair import BACKEND, Pair, case, equal
from processes import cell, until
from schema import Fields


def ops(name: str, method: str) -> Fields:
    return dict(json.loads(cell("call", name, f"cell.ops.v1.Ops/{method}")))


def rings(pid: int) -> list[int]:
    """The addresses at which a process has mapped rings."""
    lines = Path(f"/proc/{pid}/maps").read_text().splitlines()
    return [int(line.split("-")[0], 16) for line in lines if "cell-ring" in line]


def activity(*pids: int) -> list[str]:
    """The CPU time and the number of turns of each thread."""
    return [each.read_text() for p in pids for each in Path(f"/proc/{p}").glob("task/*/schedstat")]


def rest(*pids: int, seconds: float = 0.3) -> bool:
    before = activity(*pids)
    time.sleep(seconds)
    return activity(*pids) == before


@case(side="ring client")
def the_client_is_on_rings_and_sleeps_when_idle(pair: Pair) -> None:
    pair.client.close()
    pair.call("notify", *[{}] * 100)
    equal(len(rings(pair.client.pid)), 1, "the number of rings")
    until(lambda: rest(pair.client.pid))
    cell("retire", pair.server)
    until(lambda: not rings(pair.client.pid))


@case(side="stream client")
def the_client_is_on_a_stream(pair: Pair) -> None:
    pair.call("unary", {})
    equal(rings(pair.client.pid), [])


@case(side="ring server")
def a_nested_call_is_on_rings(pair: Pair) -> None:
    pair.call("unary", forward({}))
    equal(int(ops(BACKEND, "Stats").get("streams", 0)), 0, "the number of streams")
