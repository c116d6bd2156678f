"""Tables, queries and transactions. cell-host does the work."""

import copy
import functools
import inspect
import threading
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any, Generic, ParamSpec, TypeVar

from google.protobuf.message import Message

from ._assist import Op, cancellation, check_class, enter, run, run_alone, type_of
from ._errors import AbortedError
from ._method import MessageT
from ._scope import requests_taken

P = ParamSpec("P")
T = TypeVar("T")

# A column of a key, or a parameter of a query. The message is a Timestamp of any pool.
Value = int | float | str | bytes | datetime | Message | None

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)

undeclared: "list[Table[Any]]" = []
# The fields of each step OP_BUCKET.
undeclared_buckets: list[dict[str, Any]] = []
_declaring = threading.Lock()


def declare() -> None:
    """Create or migrate all new tables together, as they may refer to each other."""
    with _declaring:
        tables, buckets = undeclared.copy(), undeclared_buckets.copy()
        for fields in buckets:
            run_alone(Op.BUCKET, **fields)
        if tables or buckets:
            run_alone(Op.DECLARE, types=[type_of(table._row) for table in tables])
            del undeclared[: len(tables)]
            del undeclared_buckets[: len(buckets)]


def _value(value: Value) -> dict[str, object]:
    if value is None:
        return {}
    if isinstance(value, bool):
        return {"truth": value}
    if isinstance(value, int):
        return {"integer" if value < 1 << 63 else "natural": value}
    if isinstance(value, float):
        return {"real": value}
    if isinstance(value, str):
        return {"text": value}
    if isinstance(value, bytes):
        return {"data": value}
    if isinstance(value, datetime):
        if not value.tzinfo:
            raise TypeError("the datetime has no time zone; give it a tzinfo")
        return {"time_us": (value - _EPOCH) // timedelta(microseconds=1)}
    if isinstance(value, Message) and value.DESCRIPTOR.full_name == "google.protobuf.Timestamp":
        stamp: Any = value
        return {"time_us": stamp.seconds * 1_000_000 + stamp.nanos // 1000}
    raise TypeError(f"expected a number, str, bytes or aware datetime, got {type(value).__name__}")


def _values(values: Sequence[Value]) -> list[dict[str, object]]:
    if isinstance(values, str | bytes) or not hasattr(values, "__iter__"):
        raise TypeError(f"expected a list of columns, got {type(values).__name__}")
    return [_value(value) for value in values]


@dataclass(frozen=True, kw_only=True)
class Range:
    """Rows in the order of an index, or of the primary key.

    `start` and `end` are its first columns, and both are included. With `prefix`, the last
    column of `start` is the beginning of a text.
    """

    index: str = ""
    start: Sequence[Value] = ()
    end: Sequence[Value] = ()
    prefix: bool = False
    backwards: bool = False


def _fields(rows: Range) -> dict[str, Any]:
    if not isinstance(rows, Range):
        raise TypeError(f"expected a cell.Range, got {type(rows).__name__}")
    return {
        "name": rows.index,
        "values": _values(rows.start),
        "to": _values(rows.end),
        "prefix": rows.prefix,
        "backwards": rows.backwards,
    }


_ALL = Range()


class Table(Generic[MessageT]):
    """The table of a message with the option (cell.db.table).

    serve() creates or migrates it, or else the first use of any table does.
    """

    def __init__(self, row: type[MessageT]) -> None:
        check_class(row)
        self._row = row
        undeclared.append(self)

    def get(self, *key: Value, index: str = "") -> MessageT:
        """Return a row by its primary key or a unique index. Raises NotFoundError."""
        return self._row.FromString(self._run(Op.GET, name=index, values=_values(key)).rows[0])

    def put(self, row: MessageT) -> None:
        """Insert or replace a row."""
        self._write(Op.PUT, row)

    def insert(self, row: MessageT) -> MessageT:
        """Add a row, and return it with its defaults and serial numbers."""
        return self._row.FromString(self._write(Op.INSERT, row).rows[0])

    def update(self, row: MessageT) -> None:
        """Replace a row. Raises NotFoundError."""
        self._write(Op.UPDATE, row)

    def delete(self, *key: Value) -> None:
        """Delete a row. Raises NotFoundError."""
        self._run(Op.DELETE, values=_values(key))

    def increment(self, *key: Value, column: str, by: int = 1) -> None:
        """Add to an integer at the commit. Increments do not conflict with each other."""
        self._run(Op.INCREMENT, values=_values(key), name=column, number=by)

    def count(self, rows: Range = _ALL) -> int:
        """Count the rows of a range."""
        return int(self._run(Op.COUNT, **_fields(rows)).number)

    def page(
        self, rows: Range = _ALL, *, limit: int = 0, token: str = ""
    ) -> tuple[list[MessageT], str]:
        """Return at most `limit` rows, and the next page's token, which is "" at the end."""
        result = self._run(Op.SCAN, number=limit, text=token, **_fields(rows))
        return [self._row.FromString(row) for row in result.rows], result.text.decode()

    def scan(self, rows: Range = _ALL) -> Iterator[MessageT]:
        """Yield the rows of a range, page after page."""
        token = ""
        while True:
            page, token = self.page(rows, token=token)
            yield from page
            if not token:
                return

    def _write(self, op: Op, row: MessageT) -> Any:
        expected = self._row.DESCRIPTOR.full_name
        if not hasattr(row, "DESCRIPTOR") or row.DESCRIPTOR.full_name != expected:
            raise TypeError(f"expected a row of {expected}, got {type(row).__name__}")
        return self._run(op, body=row.SerializeToString())

    def _run(self, op: Op, **fields: Any) -> Any:
        if self in undeclared:
            declare()
        return run(op, types=[type_of(self._row)], **fields)


def query(row: type[MessageT], text: str, *parameters: Value) -> list[MessageT]:
    """Run a SELECT with the parameters $1, $2, ... Each field gets the column of its name."""
    declare()
    result = run(Op.QUERY, types=[type_of(row)], text=text, values=_values(parameters))
    return [row.FromString(each) for each in result.rows]


def execute(text: str, *parameters: Value) -> int:
    """Run an UPDATE, DELETE or INSERT, and return the number of its rows. See db-exec(7)."""
    declare()
    return int(run(Op.EXEC, text=text, values=_values(parameters)).number)


def execute_returning(row: type[MessageT], text: str, *parameters: Value) -> list[MessageT]:
    """Run such a statement with RETURNING. Each field gets the column of its name."""
    declare()
    result = run(Op.EXEC, types=[type_of(row)], text=text, values=_values(parameters))
    return [row.FromString(each) for each in result.rows]


def atomic(function: Callable[P, T]) -> Callable[P, T]:
    """Make a function one transaction. It runs again if it loses a race."""
    lazy = inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction
    if any(is_lazy(inspect.unwrap(function)) for is_lazy in lazy):
        raise TypeError(f"{function!r}: an atomic function cannot be async, or a generator")

    @functools.wraps(function)
    def transaction(*args: P.args, **kwargs: P.kwargs) -> T:
        taken = requests_taken.get()
        with enter(Op.ATOMIC) as block:
            while True:
                try:
                    if requests_taken.get() != taken:
                        raise AbortedError(
                            "the transaction lost a race, and cannot run again: it used a stream"
                        )
                    result = function(*args, **kwargs)
                    if reason := cancellation():
                        raise copy.copy(reason)
                except BaseException as error:
                    if not block.leave(error, is_atomic=True):
                        raise
                else:
                    if not block.leave(None):
                        return result

    return transaction
