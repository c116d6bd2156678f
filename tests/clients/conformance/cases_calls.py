"""Cases: the kinds of call, errors, deadlines, cancellation, metadata and nested calls."""

import json
import os

from pair import BACKEND, KIB, RPCS, STREAMS, Pair, case, counters, equal
from processes import cell, instances, node_name, until
from schema import Code, Fields

TRACE = bytes(range(24)) + b"\1"
HOUR_MS = 3_600_000

# A stream of 8 MiB. Less than half of it may wait in buffers.
ITEMS = 256
ITEM_BYTES = 32 * KIB


def forward(request: Fields, to: str = BACKEND) -> Fields:
    return {"forward": {"cell": to, "request": request}}


@case("idempotent", *RPCS)
def responses_match_their_requests(pair: Pair, rpc: str) -> None:
    numbers = list(range(300 if rpc in STREAMS else 30))
    report = pair.call(rpc, *({"values": {"f_int32": n}} for n in numbers))
    equal([each.values.f_int32 for each in report.responses], numbers)


@case(*STREAMS)
def a_stream_may_be_empty(pair: Pair, rpc: str) -> None:
    equal(len(pair.call(rpc).responses), 0)


@case(*STREAMS)
def empty_requests_count(pair: Pair, rpc: str) -> None:
    equal(len(pair.call(rpc, {}, {}, {}).responses), 3)


@case()
def waiting_calls_block_no_other(pair: Pair) -> None:
    started, gate = counters(2)
    pair.start("unary", *[{"increment": started, "wait_for": gate}] * 24)
    until(lambda: pair.count(started) == 24)
    pair.increment(gate)
    equal(len(pair.finish().responses), 24)


@case()
def a_method_may_return_nothing(pair: Pair) -> None:
    (calls,) = counters(1)
    pair.call("notify", {"increment": calls})
    equal(pair.count(calls), 1)
    pair.call("notify", {"fail": {"code": Code.ABORTED}}, expect=Code.ABORTED)


@case()
def one_way_calls_arrive_and_are_not_awaited(pair: Pair) -> None:
    calls, gate = counters(2)
    requests: list[Fields] = [
        {"wait_for": gate},
        {"fail": {"code": Code.ABORTED}},
        {"padding": bytes(100 * KIB)},
        {},
    ]
    pair.call("notify_one_way", *(each | {"increment": calls} for each in requests))
    until(lambda: pair.count(calls) == len(requests))
    report = pair.call("unary", {"increment": gate, "read": f"{gate}.cancelled"})
    equal(report.responses[0].count, 0, "the number of cancelled handlers")


@case()
def a_slow_reader_holds_back_the_server(pair: Pair) -> None:
    produced, paused, gate = counters(3)
    requests = [{"increment": produced, "padding_bytes": ITEM_BYTES}] * ITEMS
    pair.start("download", *requests, meanwhile={"increment": paused, "wait_for": gate})
    pair.wait_for(paused)
    # The server has stalled when it answers many other calls and produces nothing.
    until(lambda: len({pair.count(produced) for _ in range(50)}) == 1)
    ahead = pair.count(produced)
    assert ahead < ITEMS / 2, f"the server is {ahead} items ahead"
    pair.increment(gate)
    equal([len(each.padding) for each in pair.finish().responses], [ITEM_BYTES] * ITEMS)


@case()
def a_slow_handler_holds_back_the_client(pair: Pair) -> None:
    (gate,) = counters(1)
    requests = [{"wait_for": gate, "padding": bytes(ITEM_BYTES)}] * ITEMS
    sent = pair.call("upload", *requests, timeout_ms=200, expect=Code.DEADLINE_EXCEEDED).sent
    assert sent < ITEMS / 2, f"the client is {sent} items ahead"


@case()
def a_stalled_upload_goes_on(pair: Pair) -> None:
    started, gate = counters(2)
    rest = [{"padding": bytes(ITEM_BYTES)}] * 63
    pair.start("upload", {"increment": started, "wait_for": gate}, *rest)
    pair.wait_for(started)
    equal({pair.count(started) for _ in range(20)}, {1})
    pair.increment(gate)
    report = pair.finish()
    equal((report.sent, len(report.responses)), (64, 64))


@case()
def every_status_arrives_with_its_text(pair: Pair) -> None:
    for code in list(Code)[1:]:
        text = f'%s {{0}} "é世🙂" \\ {code.name}'
        report = pair.call("unary", {"fail": {"code": code, "text": text}}, expect=code)
        equal(report.status.text, text)


@case()
def an_error_text_is_cut_and_cleaned(pair: Pair) -> None:
    fail = {"code": Code.ABORTED, "text": "a\n\x1bbc" + "é" * 9000}
    text = pair.call("unary", {"fail": fail}, expect=Code.ABORTED).status.text
    equal(text, "a  bc" + "é" * 8189)


@case("nested", *RPCS)
def an_error_has_its_detail_and_its_long_text(pair: Pair, rpc: str) -> None:
    fail = {"code": Code.ABORTED, "text": "é" * 3000}
    request = forward({"fail": fail}) if rpc == "nested" else {"fail": fail}
    report = pair.call(rpc.replace("nested", "unary"), request, expect=Code.ABORTED)
    equal((report.status.text, report.detail.text), (fail["text"], fail["text"]))


@case(*RPCS)
def values_arrive_and_metadata_comes_back(pair: Pair, rpc: str) -> None:
    sent = [("tenant", b"acme"), ("x-bin", bytes(range(256)) * 40), ("tag", b"1"), ("tag", b"")]
    values = [{"name": name, "value": value} for name, value in sent]
    first: Fields = {"mirror": True, "padding": bytes(100 * KIB)}
    for code in Code.OK, Code.ABORTED:
        last = {"fail": {"code": code}} if code else {}
        requests = [first | last] if rpc == "unary" else [first, last]
        report = pair.call(rpc, *requests, named_values=values, expect=code)
        got = [(each.name, each.value) for each in report.metadata]
        equal(got, sent + [(f"t-{name}", value) for name, value in sent])


@case(side="server")
def a_nested_call_has_the_values_but_not_the_key(pair: Pair) -> None:
    values = [{"name": "tenant", "value": b"acme"}]
    report = pair.call("unary", forward({}), named_values=values, idempotency_key=b"key")
    info = report.responses[0].info
    equal((info.tenant, info.idempotency_key), ("acme", b""))


@case(*STREAMS)
def an_error_ends_a_stream_after_its_items(pair: Pair, rpc: str) -> None:
    fail = {"fail": {"code": Code.DATA_LOSS, "text": "third"}}
    rest = [{"padding": bytes(ITEM_BYTES)}] * 32
    report = pair.call(rpc, {}, {}, fail, *rest, expect=Code.DATA_LOSS)
    equal(report.status.text, "third")
    equal(len(report.responses), 0 if rpc == "upload" else 2)


@case()
def an_error_of_the_handler_is_not_retried(pair: Pair) -> None:
    (calls,) = counters(1)
    pair.call(
        "unary", {"increment": calls, "fail": {"code": Code.UNAVAILABLE}}, expect=Code.UNAVAILABLE
    )
    equal(pair.count(calls), 1)


@case(*RPCS, side="server")
def a_crash_is_logged_and_fails_one_call(pair: Pair, rpc: str) -> None:
    (calls,) = counters(1)
    pair.call(rpc, {"increment": calls, "crash": f"crash in {rpc}"}, expect=Code.INTERNAL)
    equal(pair.count(calls), 1)
    until(lambda: f"crash in {rpc}" in cell("logs", "-n", "0", pair.server))


@case(side="client")
def an_unknown_cell_is_not_found(pair: Pair) -> None:
    report = pair.call("unary", {}, cell="nobody", expect=Code.NOT_FOUND)
    assert "nobody" in report.status.text, report


@case(side="client")
def a_name_may_include_the_node(pair: Pair) -> None:
    (calls,) = counters(1)
    pair.call("unary", {"increment": calls}, cell=f"{pair.server}@{node_name()}")
    equal(pair.count(calls), 1)


@case(*RPCS)
def a_deadline_of_50_ms_stops_a_slow_handler(pair: Pair, rpc: str) -> None:
    started, gate = counters(2)
    # On a busy machine the time may be up before the handler starts.
    while not pair.count(started):
        pair.call(
            rpc,
            {"increment": started, "wait_for": gate},
            timeout_ms=50,
            expect=Code.DEADLINE_EXCEEDED,
        )
    pair.wait_for(f"{gate}.cancelled")


@case(*RPCS)
def the_handler_sees_deadline_and_trace(pair: Pair, rpc: str) -> None:
    info = pair.call(rpc, {}, timeout_ms=HOUR_MS, trace=TRACE).responses[0].info
    assert 0.9 * HOUR_MS < info.timeout_ms < 1.01 * HOUR_MS, info
    equal(info.trace, TRACE)


@case()
def only_unary_calls_have_a_default_deadline(pair: Pair) -> None:
    info = pair.call("unary", {}).responses[0].info
    assert 0 < info.timeout_ms < 31_000, info
    info = pair.call("download", {}).responses[0].info
    assert not info.HasField("timeout_ms"), info


@case("unary", "download")
def the_handler_sees_cancellation(pair: Pair, rpc: str) -> None:
    started, gate = counters(2)
    first: list[Fields] = [{}] if rpc == "download" else []
    slow = {"increment": started, "wait_for": gate}
    pair.start(rpc, *first, slow, timeout_ms=HOUR_MS, meanwhile={"wait_for": started}, cancel=True)
    pair.finish(Code.CANCELLED)
    pair.wait_for(f"{gate}.cancelled")
    pair.call("unary", {})


@case()
def the_handler_sees_the_idempotency_key(pair: Pair) -> None:
    key = bytes(range(64))
    for server in pair.server, BACKEND:
        report = pair.call(
            "unary", {"padding": bytes(100 * KIB)}, cell=server, idempotency_key=key, trace=TRACE
        )
        info = report.responses[0].info
        equal((info.idempotency_key, info.trace), (key, TRACE))


@case()
def the_handler_sees_its_caller(pair: Pair) -> None:
    info = pair.call("unary", {}).responses[0].info
    equal((info.cell, info.node, info.uid), ("", node_name(), os.getuid()))
    equal((info.outside, info.owner), (True, True))
    equal((info.principal, info.trace, info.idempotency_key), ("", b"", b""))


@case(side="server")
def the_handler_sees_a_calling_cell(pair: Pair) -> None:
    info = pair.call("unary", forward({}, pair.server), cell="relay").responses[0].info
    equal((info.cell, info.instance), ("relay", instances("relay")[0]["instance"]))
    equal((info.outside, info.owner), (False, False))


@case(side="server")
def a_nested_call_has_identity_deadline_and_trace(pair: Pair) -> None:
    info = pair.call("unary", forward({}), timeout_ms=HOUR_MS, trace=TRACE).responses[0].info
    equal((info.cell, info.outside, info.owner), (pair.server, False, False))
    equal(info.trace, TRACE)
    assert 0.9 * HOUR_MS < info.timeout_ms < 1.01 * HOUR_MS, info


@case(side="server")
def a_nested_call_is_cancelled_with_its_handler(pair: Pair) -> None:
    started, gate = counters(2)
    slow = forward({"increment": started, "wait_for": gate})
    pair.start(
        "unary", slow, timeout_ms=HOUR_MS, meanwhile=forward({"wait_for": started}), cancel=True
    )
    pair.finish(Code.CANCELLED)
    pair.wait_for(f"{gate}.cancelled", BACKEND)


@case(side="server")
def a_nested_call_needs_a_line_in_the_manifest(pair: Pair) -> None:
    report = pair.call("unary", forward({}, "evolved"), expect=Code.PERMISSION_DENIED)
    assert "[uses]" in report.status.text, report


@case(side="server")
def the_program_sets_its_health(pair: Pair) -> None:
    for reason in "out of ink", "":
        pair.call("unary", {"health": reason})
        health = cell("health", "--json", pair.server, check=False)
        assert json.loads(health)["healthy"] == (not reason) and reason in health, health
