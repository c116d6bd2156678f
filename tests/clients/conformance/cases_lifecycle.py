"""Cases: one side is retired or dies. Each death doubles the pause before the restart."""

from concurrent.futures import ThreadPoolExecutor

from cases_calls import HOUR_MS, forward
from pair import BACKEND, Pair, case, counters, equal
from processes import cell, instances, kill, until
from schema import Code


@case(side="server")
def the_death_of_the_client_cancels_its_call(pair: Pair) -> None:
    started, gate = counters(2)
    pair.start("unary", {"increment": started, "wait_for": gate}, timeout_ms=HOUR_MS)
    pair.wait_for(started)
    pair.client.kill()
    pair.wait_for(f"{gate}.cancelled")


@case()
def retiring_under_load_loses_and_repeats_no_call(pair: Pair) -> None:
    (calls,) = counters(1)
    batch = [forward({"increment": calls})] * 8
    answered = len(pair.call("unary", *batch).responses)
    with ThreadPoolExecutor() as pool:
        retired = pool.submit(cell, "retire", pair.server)
        while not retired.done():
            answered += len(pair.call("unary", *batch).responses)
        retired.result()
    answered += len(pair.call("unary", *batch).responses)
    equal(pair.count(calls, BACKEND), answered)


@case()
def a_draining_server_tells_its_handler_and_finishes_a_stream(pair: Pair) -> None:
    started, gate = counters(2)
    first, last = forward({"increment": started}), forward({"wait_for": gate})
    pair.start("converse", first, {"wait_for_drain": True}, last)
    pair.wait_for(started, BACKEND)
    pair.increment(started)
    with ThreadPoolExecutor() as pool:
        retired = pool.submit(cell, "retire", pair.server)
        # A new instance has new counters.
        until(lambda: pair.count(started) == 0)
        assert "draining" in [each["state"] for each in instances(pair.server)]
        pair.increment(gate, BACKEND)
        equal(len(pair.finish().responses), 3)
        retired.result()


def kill_during(pair: Pair, rpc: str) -> None:
    started, gate = counters(2)
    pair.start(rpc, {"increment": started, "wait_for": gate})
    pair.wait_for(started)
    kill(pair.server)
    pair.finish(Code.UNAVAILABLE)
    report = pair.call("unary", {"read": started})
    equal(report.responses[0].count, 0, "the number of repeated calls")


@case()
def a_killed_server_fails_the_call_and_the_next_one_works(pair: Pair) -> None:
    kill_during(pair, "unary")


@case(side="client")
def a_killed_server_fails_a_stream(pair: Pair) -> None:
    kill_during(pair, "download")


@case()
def an_idempotent_call_survives_a_killed_server(pair: Pair) -> None:
    started, gate = counters(2)
    pair.start("idempotent", {"increment": started, "wait_for": gate, "read": started})
    pair.wait_for(started)
    kill(pair.server)
    pair.increment(gate)
    equal(pair.finish().responses[0].count, 1)


@case(side="server")
def an_idempotent_call_does_not_survive_two(pair: Pair) -> None:
    started, gate = counters(2)
    pair.start("idempotent", {"increment": started, "wait_for": gate})
    for _ in range(2):
        pair.wait_for(started)
        kill(pair.server)
    pair.finish(Code.UNAVAILABLE)


@case(side="client")
def an_idle_client_reconnects(pair: Pair) -> None:
    (calls,) = counters(1)
    pair.call("unary", {"increment": calls})
    cell("retire", pair.server)
    equal(pair.call("unary", {"read": calls}).responses[0].count, 0)


@case(side="client")
def the_client_exits_cleanly(pair: Pair) -> None:
    pair.call("unary", {})
    equal(pair.client.close(), 0, "the exit status")
