"""The messages of both versions of the schema, and the expected description of a Values.

The driver runs with Debian's python3-protobuf.
"""

import enum
import math
import os
import re
import struct
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf.descriptor import FieldDescriptor

BUILD = Path(os.environ["CELL_BUILD"])
PROGRAMS = BUILD / "tests/clients"

# The classes are made at run time. A dict of fields stands for a nested message.
Message = Any
Fields = dict[str, Any]

Code = enum.IntEnum(
    "Code",
    """OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS
    PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE
    UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED""",
    start=0,
)


def _load(name: str) -> SimpleNamespace:
    pool = descriptor_pool.DescriptorPool()
    encoded = (PROGRAMS / f"c/{name}.binpb").read_bytes()
    for file in descriptor_pb2.FileDescriptorSet.FromString(encoded).file:
        pool.Add(file)
    classes = message_factory.MessageFactory(pool).GetMessages([f"{name}.proto"])
    return SimpleNamespace(**{c.DESCRIPTOR.name: c for c in classes.values()})


current = _load("conformance")
evolved = _load("evolved")


def _describe_value(field: FieldDescriptor, value: Any) -> str:
    if field.message_type:
        return f"({describe(value)})"
    if isinstance(value, str):
        return "x" + value.encode().hex()
    if isinstance(value, bytes):
        return "x" + value.hex()
    if isinstance(value, float):
        bits = struct.pack(">f" if field.type == field.TYPE_FLOAT else ">d", value)
        return "nan" if math.isnan(value) else str(int.from_bytes(bits, "big"))
    return str(int(value))


def _describe_field(values: Message, field: FieldDescriptor) -> str:
    value = getattr(values, field.name)
    if field.label != field.LABEL_REPEATED:
        absent = field.has_presence and not values.HasField(field.name)
        return "-" if absent else _describe_value(field, value)
    if field.message_type and field.message_type.GetOptions().map_entry:
        key, item = field.message_type.fields
        items = [f"{_describe_value(key, k)}:{_describe_value(item, value[k])}" for k in value]
    else:
        items = [_describe_value(field, each) for each in value]
    return f"[{','.join(items)}]"


def describe(values: Message) -> str:
    return " ".join(_describe_field(values, f) for f in values.DESCRIPTOR.fields)


def normalize(description: str) -> str:
    """Sort the entries of maps, innermost first. Finished lists get other punctuation."""

    def finish(match: re.Match[str]) -> str:
        items = match[1].replace(":", "=").split(",")
        return f"<{';'.join(sorted(items) if ':' in match[1] else items)}>"

    found = 1
    while found:
        description, found = re.subn(r"\[([^][]*)\]", finish, description)
    return description
