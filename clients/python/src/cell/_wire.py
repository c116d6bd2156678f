"""The constants and layouts of cell-protocol(7)."""

import struct
from typing import NamedTuple

# length, channel, kind, flags, call id, code, total, timeout
HEADER = struct.Struct("<IBBHQIIQ")
HEADER_SIZE = HEADER.size
# version, message_max, calls_max, window, payload_max, schema
HELLO_BODY = struct.Struct("<HIIIQQ")
VERSION = 1

# Kinds and flags are plain integers, because enums are slow on the path of every frame.
HELLO, REQUEST, REPLY, ERROR, ONE_WAY, ITEM, END, CANCEL, CREDIT, GOAWAY, CONTEXT = range(1, 12)
MORE, IDEMPOTENT, METADATA = 2, 4, 8
MESSAGE_KINDS = frozenset({REQUEST, REPLY, ONE_WAY, ITEM})
# What a context frame carries, and the bit of a hello that allows such frames and values.
HEADERS, TRAILERS, DETAILS, TEXT = range(1, 5)
OFFERS_CONTEXT = 1

OPS_CHANNEL = 2

FRAGMENT_MAX = 30720
MESSAGE_MAX = 16 << 20
WINDOW = 256 << 10
UNFINISHED_MAX = 8
UNFINISHED_BYTES_MAX = 32 << 20
ERROR_TEXT_MAX = 239
LIST_MAX = 16384

_CONTROLS_TO_BLANKS = dict.fromkeys([*range(0x20), *range(0x7F, 0xA0)], " ")


class ProtocolError(Exception):
    """The peer broke a rule, which ends the connection."""


class Header(NamedTuple):
    """The fields of HEADER."""

    length: int
    channel: int
    kind: int
    flags: int
    call_id: int
    code: int
    total: int
    timeout_ns: int


class Limits(NamedTuple):
    """What the sender of a hello accepts."""

    message_max: int
    calls_max: int
    window: int


def method_hash(full_name: str) -> int:
    """Return a method's number on the wire: FNV-1a, but never 0."""
    code = 2166136261
    for byte in full_name.encode():
        code = (code ^ byte) * 16777619 & 0xFFFFFFFF
    return code or 1


def encode_error_text(text: str, limit: int = ERROR_TEXT_MAX) -> bytes:
    """Cut a text to what a frame may carry."""
    encoded = text[:limit].translate(_CONTROLS_TO_BLANKS).encode(errors="replace")
    return encoded[:limit].decode(errors="ignore").encode()


def decode_error_text(body: bytes, limit: int = ERROR_TEXT_MAX) -> str:
    """Return the peer's text, safe to print."""
    return body[:limit].decode(errors="replace").translate(_CONTROLS_TO_BLANKS)
