"""The metadata block that may precede a message."""

import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ._entries import Entry, decode_entries, encode_entries, make_entry
from ._wire import LIST_MAX, ProtocolError

TRACE, PRINCIPAL, IDEMPOTENCY_KEY, CALLER, VALUES = range(1, 6)

_BLOCK_MAX = 512
_KEY_MAX = 64
_RECORD = struct.Struct("<BH")  # tag, length
_CALLER = struct.Struct("<QIBB")  # instance, uid, flags, length of the cell's name


def _check_bytes(name: str, value: object, least: int, most: int) -> None:
    if not isinstance(value, bytes):
        raise TypeError(f"{name}: expected bytes, got {type(value).__name__}")
    if not least <= len(value) <= most:
        expected = most if least == most else f"{least} to {most}"
        raise ValueError(f"{name}: expected {expected} bytes, got {len(value)}")


@dataclass(frozen=True)
class Trace:
    """A W3C Trace Context."""

    trace_id: bytes
    span_id: bytes
    flags: int = 0

    def __post_init__(self) -> None:
        _check_bytes("trace_id", self.trace_id, 16, 16)
        _check_bytes("span_id", self.span_id, 8, 8)
        if self.flags not in range(256):
            raise ValueError(f"flags: expected 0 to 255, got {self.flags!r}")

    def __bytes__(self) -> bytes:
        return self.trace_id + self.span_id + bytes([self.flags])

    @classmethod
    def from_bytes(cls, encoded: bytes) -> "Trace":
        """Decode the 25 bytes that bytes(trace) returns."""
        _check_bytes("trace", encoded, 25, 25)
        return cls(encoded[:16], encoded[16:24], encoded[24])


@dataclass(eq=False)
class ReplyMetadata:
    """Receives a reply's headers and trailers. Use it for one call at a time."""

    headers: list[Entry] = field(default_factory=list)
    trailers: list[Entry] = field(default_factory=list)


@dataclass(frozen=True, kw_only=True)
class Metadata:
    """What a client may send beside its request, and where the reply's metadata goes.

    Each of `values` replaces the inherited values with its name. An empty list removes them.
    """

    trace: Trace | None = None
    idempotency_key: bytes | None = None
    values: Mapping[str, str | bytes | Sequence[str | bytes]] | None = None
    reply: ReplyMetadata | None = None

    def __post_init__(self) -> None:
        if not isinstance(self.trace, Trace | None):
            raise TypeError(f"trace: expected cell.Trace, got {type(self.trace).__name__}")
        if self.idempotency_key is not None:
            _check_bytes("idempotency_key", self.idempotency_key, 1, _KEY_MAX)


@dataclass(frozen=True)
class Caller:
    """Who made a call. The node supplies this, so a caller cannot forge it."""

    cell: str
    node: str
    instance: int
    uid: int
    is_outside: bool
    is_owner: bool
    is_observer: bool


def decode_caller(value: bytes) -> Caller:
    """Decode the value of a CALLER record."""
    if len(value) < _CALLER.size:
        raise ProtocolError("the request does not name its caller")
    instance, uid, flags, length = _CALLER.unpack_from(value)
    names = value[_CALLER.size :]
    cell, node = names[:length].decode(), names[length:].decode()
    return Caller(cell, node, instance, uid, bool(flags & 1), bool(flags & 2), bool(flags & 4))


def encode_values(metadata: Metadata | None, inherited: bytes) -> bytes:
    """Return the values of a request, as an encoded list."""
    if not isinstance(metadata, Metadata | None):
        raise TypeError(f"metadata: expected cell.Metadata, got {type(metadata).__name__}")
    if not metadata or not metadata.values:
        return inherited
    entries = [entry for entry in decode_entries(inherited) if entry[0] not in metadata.values]
    for name, given in metadata.values.items():
        several = [given] if isinstance(given, str | bytes) else given
        entries += [make_entry(name, value) for value in several]
    return encode_entries(entries)


def encode_block(metadata: Metadata | None, inherited: Trace | None, values: bytes = b"") -> bytes:
    """Return the block of a request, or nothing if it would be empty."""
    found = {}
    if trace := (metadata and metadata.trace) or inherited:
        found[TRACE] = bytes(trace)
    if metadata and metadata.idempotency_key:
        found[IDEMPOTENCY_KEY] = metadata.idempotency_key
    if values:
        found[VALUES] = values  # last, for drop_values()
    records = b"".join(_RECORD.pack(tag, len(value)) + value for tag, value in found.items())
    return len(records).to_bytes(2, "little") + records if records else b""


def drop_values(body: bytes, size: int) -> bytes:
    """Return a request without its values of `size` bytes, for a server that takes none."""
    records, message = split_block(body)
    kept = records[: -size - _RECORD.size]
    return len(kept).to_bytes(2, "little") + kept + message


def split_block(body: bytes) -> tuple[bytes, bytes]:
    """Return the records and the message of a body that starts with a block."""
    end = 2 + int.from_bytes(body[:2], "little")
    values = find_record(body[2:end], VALUES) if end > 2 + _BLOCK_MAX else b""
    room = min(len(values), LIST_MAX) + _RECORD.size if values else 0
    if end > len(body) or end > 2 + _BLOCK_MAX + room:
        raise ProtocolError("a metadata block is cut off or too long")
    return body[2:end], body[end:]


def find_record(records: bytes, wanted: int) -> bytes:
    """Return the value of the record with a tag, or nothing."""
    end = 0
    while end + _RECORD.size <= len(records):
        tag, length = _RECORD.unpack_from(records, end)
        end += _RECORD.size + length
        if tag == wanted and end <= len(records):
            return records[end - length : end]
    if end != len(records):
        raise ProtocolError("a metadata record is cut off")
    return b""
