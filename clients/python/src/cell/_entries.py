"""Lists of named values: a call's values, a reply's headers and trailers, an error's details."""

import re
from collections.abc import Iterable

from ._wire import LIST_MAX, ProtocolError

Entry = tuple[str, bytes]

_NAME = re.compile(r"[a-z0-9_.-]{1,255}")


def make_entry(name: str, value: str | bytes) -> Entry:
    """Check a name and a value that the program gave."""
    if not _NAME.fullmatch(name):
        raise ValueError(f"{name!r} is not a name; use 1 to 255 of a-z, 0-9, '-', '_' and '.'")
    if not isinstance(value, str | bytes):
        raise TypeError(f"{name}: expected str or bytes, got {type(value).__name__}")
    return name, value.encode() if isinstance(value, str) else value


def encode_entries(entries: Iterable[Entry], start: bytes = b"") -> bytes:
    """Return the encoded list `start`, with more entries."""
    out = bytearray(start)
    for name, value in entries:
        if len(out) + len(name) + len(value) + 3 > LIST_MAX:
            raise ValueError(f"{name}: more than {LIST_MAX} bytes in all")
        out += bytes([len(name)]) + name.encode() + len(value).to_bytes(2, "little") + value
    return bytes(out)


def decode_entries(encoded: bytes) -> list[Entry]:
    """Return the entries of an encoded list."""
    entries, end = [], 0
    while end < len(encoded):
        name = encoded[end + 1 : end + 1 + encoded[end]]
        start = end + 3 + encoded[end]
        end = start + int.from_bytes(encoded[start - 2 : start], "little")
        if end > len(encoded):
            raise ProtocolError("a list is cut off")
        entries.append((name.decode(errors="replace"), encoded[start:end]))
    return entries
