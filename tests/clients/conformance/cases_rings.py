"""Cases for the languages that use rings. They count events, and measure no time."""

import itertools
import json
import select
import struct
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from cases_calls import TRACE, forward
from pair import BACKEND, Pair, case, counters, equal
from processes import cell, instances, kill, until
from ring import METADATA, OFFERS, TAIL, Ring, accept, connect, greet, listen
from schema import Code, Fields, current

UNARY = "cell.conformance.v1.Conformance/Unary"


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


def host_and_program(pair: Pair) -> tuple[int, int]:
    until(lambda: len(instances(pair.server)) == 1)
    host = instances(pair.server)[0]["pid"]
    return host, int(subprocess.check_output(["pgrep", "-P", str(host)]))


def lend(pair: Pair, call: Callable[[], object]) -> None:
    """Make calls until the program has their ring."""
    _, program = host_and_program(pair)
    ops(pair.server, "Stats")  # this recalls the other rings
    until(lambda: not rings(program))
    while not rings(program):
        call()


def wake_ups(pid: int) -> int:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.split("voluntary_ctxt_switches:")[1].split()[0])


@case(side="loan")
def calls_are_counted_but_do_not_wake_the_host(pair: Pair) -> None:
    host, program = host_and_program(pair)
    before = wake_ups(host)
    pair.call("notify", *[{}] * 2000)
    for _ in range(3):
        pair.call("notify", {"fail": {"code": Code.ABORTED}}, expect=Code.ABORTED)
    assert wake_ups(host) - before < 1000, "without loans, each call wakes it twice"
    until(lambda: ops(pair.server, "Load")["calls"][Code.ABORTED] == "3")
    (stats,) = (m for m in ops(pair.server, "Stats")["methods"] if "Notify" in m["method"])
    equal((stats["calls"], stats["errors"], stats.get("inFlight")), ("2003", "3", None))
    lend(pair, lambda: pair.call("unary", {}))
    until(lambda: not rings(program) and rest(host, program))


@case(side="loan")
def a_call_outlasts_its_loan(pair: Pair) -> None:
    started, gate = counters(2)
    lend(pair, lambda: pair.call("unary", {}))
    pair.start("unary", *[{"increment": started, "wait_for": gate, "read": started}] * 5)
    until(lambda: pair.count(started) == 5)
    until(lambda: int(ops(pair.server, "Load").get("inFlight", 0)) == 5)
    pair.increment(gate)
    equal([each.count for each in pair.finish().responses], [5] * 5)


@case("a sampled trace", "4 KiB", side="loan")
def the_host_gets_a_call_that_is_not_plain(pair: Pair, why: str) -> None:
    _, program = host_and_program(pair)
    lend(pair, lambda: pair.call("unary", {}))
    if why == "4 KiB":
        pair.call("unary", {"padding": bytes(4096)})
    else:
        pair.call("unary", {}, trace=TRACE)
    equal(rings(program), [])


@case(side="loan")
def a_tap_sees_every_call(pair: Pair) -> None:
    lend(pair, lambda: pair.call("unary", {}))
    with subprocess.Popen(["cell", "spy", "-f", pair.server], stdout=subprocess.PIPE) as spy:
        try:
            assert spy.stdout
            while not select.select([spy.stdout], [], [], 0.01)[0]:
                pair.call("unary", {})
            pair.call("notify", *[{"read": "tapped"}] * 100)
            seen = (line for line in spy.stdout if b"tapped" in line)
            equal(len(list(itertools.islice(seen, 100))), 100)
        finally:
            spy.terminate()


@case(side="loan")
def a_caller_in_c_gets_a_loan_unless_it_may_send_tickets(pair: Pair) -> None:
    _, program = host_and_program(pair)
    lend(pair, lambda: pair.call("unary", forward({}, pair.server), cell="relay"))
    cell("retire", "relay")
    until(lambda: not rings(program))
    for _ in range(50):
        pair.count("none")
        equal(rings(program), [])


@case(side="loan")
def a_caller_cannot_name_itself_or_a_user(pair: Pair) -> None:
    for tag, value in (2, b"root"), (4, bytes(13) + b"\4root"), (5, b"\tcell-user\4\0root"):
        with closing(connect(pair.server, UNARY)) as ring:
            lend(pair, ring.call)
            block = struct.pack("<HBH", len(value) + 3, tag, len(value)) + value
            ring.send(block + current.Request(mirror=True).SerializeToString(), flags=METADATA)
            code, body = ring.receive()
            assert code == 0 and b"root" not in body, (code, body)


NONSENSE: dict[str, Callable[[Ring], None]] = {
    "a tail far ahead": lambda ring: ring.publish(1 << 40),
    "a tail that goes back": lambda ring: ring.publish((ring.own[TAIL] - 8) % 2**64),
    "half a header": lambda ring: ring.publish(ring.own[TAIL] + 16),
    "an unknown kind": lambda ring: ring.send(kind=99),
    "an old id": lambda ring: ring.send(step=0),
    "bad metadata": lambda ring: ring.send(b"\3\0\1\7\0", flags=METADATA),
}


@case(*NONSENSE, side="loan")
def nonsense_in_a_ring_ends_only_its_connection(pair: Pair, name: str) -> None:
    started, gate, never = counters(3)
    pair.start("unary", {"increment": started, "wait_for": gate})
    with closing(connect(pair.server, UNARY)) as ring:
        lend(pair, ring.call)
        ring.send(current.Request(increment=started, wait_for=never).SerializeToString())
        until(lambda: pair.count(started) == 2)
        NONSENSE[name](ring)
        equal(ring.lifeline.recv(1), b"")
    pair.wait_for(f"{never}.cancelled")
    pair.increment(gate)
    pair.finish()


@case(side="loan")
def a_call_in_a_loan_learns_why_the_program_ended(pair: Pair) -> None:
    started, gate = counters(2)
    lend(pair, lambda: pair.call("unary", {}))
    pair.start("unary", {"increment": started, "wait_for": gate})
    pair.wait_for(started)
    kill(pair.server)
    text = pair.finish(Code.UNAVAILABLE).status.text
    assert "killed by SIGKILL" in text, text


@case(side="loan")
def a_doorbell_that_blocks_ends_only_its_connection(pair: Pair) -> None:
    with closing(connect(pair.server, UNARY)) as ring:
        lend(pair, ring.call)
        ring.block_bell()
        ring.send()
        equal(ring.lifeline.recv(1), b"")
    with closing(connect(pair.server, UNARY)) as ring:
        equal(ring.call()[0], 0)


@case(*NONSENSE, side="ring client")
def nonsense_from_a_server_ends_only_its_connection(pair: Pair, name: str) -> None:
    (mock,) = counters(1)
    with listen(mock) as listener:
        pair.start("unary", {}, cell=mock)
        with closing(accept(listener)) as ring:
            ring.receive()
            NONSENSE[name](ring)
            pair.finish(Code.UNAVAILABLE)
            equal(ring.lifeline.recv(1), b"")
    pair.call("unary", {})


@case(side="ring client")
def an_unread_call_is_repeated_and_names_no_user(pair: Pair) -> None:
    (mock,) = counters(1)
    values = [{"name": n, "value": b"b"} for n in ("cell-user", "a", "cell-grant", "cell-ticket")]
    with listen(mock) as listener:
        pair.start("unary", {}, cell=mock, named_values=values)
        with closing(accept(listener)) as ring:
            until(lambda: ring.peer[TAIL])
        with closing(accept(listener)) as ring:
            equal(ring.receive()[1], b"\x08\0\5\5\0\1a\1\0b")
            ring.send()
        pair.finish()


@case(side="ring client")
def rings_without_seals_are_refused(pair: Pair) -> None:
    (mock,) = counters(1)
    with listen(mock) as listener:
        pair.start("unary", {}, cell=mock)
        with closing(accept(listener, seals=0)), listener.accept()[0] as stream:
            assert greet(stream) != OFFERS
            assert stream.recv(4096), "the request comes on the stream"
        pair.finish(Code.UNAVAILABLE)
