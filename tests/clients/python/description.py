"""The description of a Values, as conformance.proto defines it."""

import math
import struct
from collections.abc import Iterable

from conformance import Values


def bits(number: float, layout: str = "<d") -> object:
    return "nan" if math.isnan(number) else int.from_bytes(struct.pack(layout, number), "little")


def text(value: str) -> str:
    return "x" + value.encode().hex()


def nested(values: Values) -> str:
    return f"({describe(values)})"


def listed(items: Iterable[object]) -> str:
    return f"[{','.join(map(str, items))}]"


def describe(v: Values) -> str:
    choice = v.WhichOneof("choice")
    parts = [
        *(v.f_int32, v.f_int64, v.f_uint32, v.f_uint64, v.f_sint32, v.f_sint64),
        *(v.f_fixed32, v.f_fixed64, v.f_sfixed32, v.f_sfixed64),
        int(v.f_bool),
        bits(v.f_float, "<f"),
        bits(v.f_double),
        text(v.f_string),
        "x" + v.f_bytes.hex(),
        v.color,
        v.maybe_number if v.HasField("maybe_number") else "-",
        text(v.maybe_text) if v.HasField("maybe_text") else "-",
        nested(v.child) if v.HasField("child") else "-",
        listed(v.numbers),
        listed(map(bits, v.doubles)),
        listed(map(text, v.texts)),
        listed(v.colors),
        listed(map(nested, v.children)),
        listed(f"{text(key)}:{value}" for key, value in v.by_name.items()),
        listed(f"{key}:{nested(value)}" for key, value in v.by_number.items()),
        v.one_number if choice == "one_number" else "-",
        text(v.one_text) if choice == "one_text" else "-",
        nested(v.one_child) if choice == "one_child" else "-",
    ]
    return " ".join(map(str, parts))
