"""Cases: every kind of field, and schemas that differ."""

import math
import sys

from pair import KIB, MIB, RPCS, STREAMS, Pair, case, checked, equal
from schema import Code, Fields, current, describe, normalize


def signed(small: int, large: int) -> Fields:
    kinds = "int", "sint", "sfixed"
    return {f"f_{k}32": small for k in kinds} | {f"f_{k}64": large for k in kinds}


def unsigned(small: int, large: int) -> Fields:
    return {"f_uint32": small, "f_fixed32": small, "f_uint64": large, "f_fixed64": large}


def real(single: float, double: float) -> Fields:
    return {"f_float": single, "f_double": double, "doubles": [double]}


def nested(depth: int) -> Fields:
    return {"f_int32": depth, "child": nested(depth - 1)} if depth else {}


VALUES: dict[str, Fields] = {
    "nothing set": {},
    "another number in each field": {
        f.name: f.number for f in current.Values.DESCRIPTOR.fields[:10]
    },
    "highest integers": signed(2**31 - 1, 2**63 - 1) | unsigned(2**32 - 1, 2**64 - 1),
    "lowest integers": signed(-(2**31), -(2**63)),
    "minus one": signed(-1, -1),
    "only the top bit": unsigned(2**31, 2**63),
    "2^53 + 1": signed(2**24 + 1, 2**53 + 1) | unsigned(2**24 + 1, 2**53 + 1),
    "true": {"f_bool": True},
    "minus zero": real(-0.0, -0.0),
    "NaN": real(math.nan, math.nan),
    "infinities": real(math.inf, -math.inf),
    "largest floats": real((2 - 2**-23) * 2**127, sys.float_info.max),
    "smallest floats": real(2**-149, 2**-1074),
    "a tenth": real(0.1, 0.1),
    "borders of UTF-8": {"f_string": "\x01\x7f\x80\u07ff\u0800\ufffd\U00010000\U0010ffff"},
    "a byte order mark": {"f_string": "\ufeffmark"},
    "bytes with zeros": {"f_bytes": bytes(range(256)) + b"\0\0"},
    "present but empty": {"maybe_number": 0, "maybe_text": "", "child": {}},
    "optional fields": {"maybe_number": -5, "maybe_text": "here"},
    "known enums": {"color": -1, "colors": [1, 0, -1]},
    "unknown enums": {"color": 99, "colors": [2**31 - 1, 1, -(2**31)]},
    "lists": {
        "numbers": [0, -(2**63), 2**53 + 1, 0],
        "texts": ["b", "", "a"],
        "children": [{"numbers": [2, 1]}, {}, {"children": [{}]}],
    },
    "a long list": {"numbers": range(-2000, 2000)},
    "60 levels of recursion": nested(60),
    "maps": {
        "by_name": {"": 0, "é": 2**64 - 1, "constructor": 1, "10": 2, "9": 3},
        "by_number": {
            0: current.Values(),
            2**53: current.Values(f_bool=True),
            2**53 + 1: current.Values(by_name={"b": 1, "a": 2}),
            -(2**63): current.Values(numbers=[2, 1]),
        },
    },
    "a oneof with zero": {"one_number": 0},
    "a oneof with an empty text": {"one_text": ""},
    "a oneof with an empty message": {"one_child": {}},
    "a oneof in a oneof": {"one_child": {"one_number": 2**53 + 1}},
    "text across frames": {"f_string": "é世🙂" * (8 * KIB)},
    # A prime period shows fragments that are out of order.
    "1 MiB": {"f_bytes": bytes(range(251)) * (MIB // 251 + 1)},
}

INVALID_UTF8 = {
    "a stray byte": b"a\xffb",
    "cut short": b"\xe4\xb8",
    "overlong": b"\xc0\xaf",
    "a surrogate": b"\xed\xa0\x80",
}


def describes(description: str, values: Fields, what: str) -> None:
    equal(normalize(description), normalize(describe(current.Values(**values))), what)


@case(*VALUES)
def both_sides_see(pair: Pair, name: str) -> None:
    values = VALUES[name]
    report = pair.call("unary", {"values": values})
    describes(report.responses[0].description, values, "the server's view")
    describes(report.descriptions[0], values, "the client's view")
    describes(describe(report.responses[0].values), values, "the echo")


@case()
def a_missing_message_stays_missing(pair: Pair) -> None:
    assert not pair.call("unary", {}).responses[0].HasField("values")


@case(*RPCS)
def bodies_of_1_MiB_pass(pair: Pair, rpc: str) -> None:
    # Ten at once are more than the protocol's eight unfinished bodies.
    n = 10 if rpc == "unary" else 2
    report = pair.call(rpc, *[{"padding": bytes(MIB), "padding_bytes": MIB}] * n)
    equal([each.padding for each in report.responses], [bytes(MIB)] * n)


@case()
def bodies_near_the_size_of_a_frame_pass(pair: Pair) -> None:
    sizes = list(range(30720 - 96, 30720 + 2))
    report = pair.call("converse", *({"padding": bytes(n), "padding_bytes": n} for n in sizes))
    equal([len(each.padding) for each in report.responses], sizes)
    for n in sizes[-36:]:
        pair.call("unary", {"padding": bytes(n)})


@case(side="client")
def a_request_over_the_limit_is_refused(pair: Pair) -> None:
    pair.call("unary", {"padding": bytes(17 * MIB)}, expect=Code.RESOURCE_EXHAUSTED)
    pair.call("unary", {})


@case()
def a_response_over_the_limit_is_refused(pair: Pair) -> None:
    pair.call("unary", {"padding_bytes": 17 * MIB}, expect=Code.RESOURCE_EXHAUSTED)
    pair.call("unary", {})


@case(side="client")
def a_newer_server_is_understood(pair: Pair) -> None:
    kept: Fields = {"f_int32": -7, "numbers": [1, -2, 3]}
    sent = kept | {"f_bytes": "é".encode(), "f_double": 1.5, "texts": ["dropped"]}
    report = pair.call("unary", {"values": sent}, cell="evolved")
    describes(report.descriptions[0], kept | {"f_string": "é", "color": 7}, "the client's view")


@case(side="server")
def a_newer_client_is_understood(pair: Pair) -> None:
    kept: Fields = {"f_int32": -7, "numbers": [1, -2, 3], "f_string": b"text", "color": 7}
    added = {"added_varint": 2**64 - 1, "added_fixed32": 1, "added_fixed64": 1, "added_child": kept}
    response = checked(
        pair.evolved.execute(cell=pair.server, request={"values": kept | added})
    ).response
    describes(response.description, kept, "the server's view")
    equal({name: getattr(response.values, name) for name in kept}, kept, "the echo")


@case("idempotent", *STREAMS, side="client")
def a_removed_method_is_unimplemented(pair: Pair, rpc: str) -> None:
    pair.call(rpc, {}, cell="evolved", expect=Code.UNIMPLEMENTED)
    pair.call("unary", {"values": {}}, cell="evolved")


@case(side="server")
def an_unknown_method_is_unimplemented(pair: Pair) -> None:
    checked(pair.evolved.execute(cell=pair.server, request={}, added=True), Code.UNIMPLEMENTED)
    checked(pair.evolved.execute(cell=pair.server, request={}))


@case(*INVALID_UTF8, side="client")
def invalid_UTF8_in_a_response_is_refused(pair: Pair, name: str) -> None:
    request = {"values": {"f_bytes": INVALID_UTF8[name]}}
    pair.call("unary", request, cell="evolved", expect=Code.INTERNAL)


@case(*INVALID_UTF8, side="server")
def invalid_UTF8_in_a_request_is_refused(pair: Pair, name: str) -> None:
    request = {"values": {"f_string": INVALID_UTF8[name]}}
    checked(pair.evolved.execute(cell=pair.server, request=request), Code.INVALID_ARGUMENT)
