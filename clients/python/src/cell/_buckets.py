"""Files that commit with rows. cell-host does the work."""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

from ._assist import Block, Op, enter, run
from ._tables import _EPOCH, Value, _values, declare, undeclared_buckets

_PART_BYTES = 128 << 10
_TEXTS = 5  # of one object in a result


@dataclass(frozen=True)
class Blob:
    """An object of a bucket. Only Bucket.get() fills in `data`."""

    name: str
    type: str
    sha256: str
    size: int
    stored: datetime
    data: bytes = field(default=b"", repr=False)


def _blob(rows: Sequence[bytes]) -> Blob:
    name, media_type, sha256, size, stored_us = (row.decode() for row in rows[:_TEXTS])
    stored = _EPOCH + timedelta(microseconds=int(stored_us))
    return Blob(name, media_type, sha256, int(size), stored)


class Bucket:
    """Files under names; see blob-macros(7). Make it before serve() or work().

    `readers` and `writers` are other cells. Those name this program with `of`.
    """

    def __init__(
        self,
        name: str,
        *,
        max_bytes: int = 0,
        readers: Sequence[str] = (),
        writers: Sequence[str] = (),
        of: str = "",
    ) -> None:
        self._name = name
        grants = {"values": _values(readers), "to": _values(writers)}
        undeclared_buckets.append({"name": name, "number": max_bytes, "text": of, **grants})

    def put(self, name: str, data: bytes, *, type: str = "") -> None:
        """Store an object, or replace it. In a transaction, it commits with the rows."""
        whole = memoryview(data).cast("B")
        with self._open(Op.BLOB_CREATE, name, type) as block:
            for at in range(0, len(whole), _PART_BYTES):
                block.run(Op.BLOB_WRITE, body=bytes(whole[at : at + _PART_BYTES]))

    def get(self, name: str, *, offset: int = 0, length: int = 0) -> Blob:
        """Return an object with its data. The length 0 means all. Raises NotFoundError."""
        parts: list[bytes] = []
        with self._open(Op.BLOB_OPEN, name, offset, length) as block:
            while len(rows := block.run(Op.BLOB_READ).rows) > _TEXTS:
                parts.append(rows[_TEXTS])
        return replace(_blob(rows), data=b"".join(parts))

    def stat(self, name: str) -> Blob:
        """Return an object without its data. Raises NotFoundError."""
        return _blob(self._run(Op.BLOB_STAT, name).rows)

    def list(self, prefix: str = "", *, after: str = "") -> tuple[list[Blob], str]:
        """Return up to 1,000 objects, and `after` for the next page, which is "" at the end."""
        result = self._run(Op.BLOB_LIST, prefix, after)
        rows = result.rows
        page = [_blob(rows[at : at + _TEXTS]) for at in range(0, len(rows), _TEXTS)]
        return page, result.text.decode()

    def delete(self, name: str) -> None:
        """Delete an object, if it exists. In a transaction, that commits with the rows."""
        self._run(Op.BLOB_DELETE, name)

    def _run(self, op: Op, name: str, *values: Value) -> Any:
        declare()
        return run(op, name=self._name, text=name, values=_values(values))

    @contextlib.contextmanager
    def _open(self, op: Op, name: str, *values: Value) -> Iterator[Block]:
        declare()
        with enter(op, name=self._name, text=name, values=_values(values)) as block:
            try:
                yield block
            except BaseException as error:
                block.leave(error)
                raise
            block.leave(None)
