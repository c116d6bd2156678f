"""Locks, validation, topics, jobs and telemetry. cell-host does the work."""

import math
import os
import re
import time
from contextlib import AbstractContextManager
from typing import Any

from google.protobuf.message import Message

from ._assist import Block, Op, enter, open_blocks, post, run, run_alone, status_of, type_of
from ._entries import decode_entries
from ._metadata import Trace
from ._scope import CancelScope, current_scope
from ._tables import declare

_SAMPLED = 1
_METRIC = re.compile(r"[a-zA-Z_:][a-zA-Z0-9_:]{0,127}")


class _Lock:
    """Not a contextmanager(): that is also a decorator, and would not cover a generator."""

    def __init__(self, op: Op, **fields: Any) -> None:
        self._op, self._fields = op, fields
        self._uses: dict[Block, AbstractContextManager[Block]] = {}

    def __enter__(self) -> int:
        use = enter(self._op, **self._fields)
        block = use.__enter__()
        self._uses[block] = use
        return block.number

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        # A generator may be closed in a context that does not have its block.
        uses = list(self._uses)
        block = next((each for each in open_blocks() if each in uses), uses[-1])
        use = self._uses.pop(block)
        try:
            block.leave(error)
        finally:
            use.__exit__(None, None, None)


def _seconds(lease: float) -> int:
    """Round away from 0, which means the default."""
    return math.ceil(lease) if lease > 0 else math.floor(lease)


def mutex(name: str, *, lease: float = 10, wait: bool = True) -> _Lock:
    """Hold a lock of the whole mesh in a `with` block, which gets the fencing token.

    `lease` is in seconds. Without `wait`, a lock that is taken raises AlreadyExistsError.
    Threads may share the result, and use it many times.
    """
    return _Lock(Op.MUTEX, name=name, number=_seconds(lease), no_wait=not wait)


def leader(*, lease: float = 10) -> _Lock:
    """Run a `with` block in the leading instance. Others get FailedPreconditionError."""
    return _Lock(Op.LEADER, number=_seconds(lease))


def check_locks() -> None:
    """Raise AbortedError if a lock around this call may be lost."""
    run(Op.HELD)


def validate(message: Message) -> None:
    """Raise InvalidArgumentError if a message breaks its (cell.validate.rules)."""
    run_alone(Op.VALIDATE, types=[type_of(type(message))], body=message.SerializeToString())


def publish(topic: str, message: Message, *, key: str = "") -> None:
    """Add a message to a topic. In a transaction, it commits with the rows."""
    scope = current_scope.get()
    values = decode_entries(scope._values()) if scope else []
    user = [{"text": value.decode()} for name, value in values if name == "cell-user"]
    body = message.SerializeToString()
    declare()  # the tables decide where the outbox is
    run(Op.PUBLISH, types=[type_of(type(message))], name=topic, text=key, body=body, values=user)


def start_job(name: str, request: Message, *, run_id: str = "", delay: float = 0) -> None:
    """Run a task of this cell after `delay` seconds. In a transaction, it commits with the rows."""
    body = request.SerializeToString()
    declare()
    run(Op.START_JOB, name=name, text=run_id, body=body, number=round(delay * 1e6))


def send_mail(message: Message) -> None:
    """Send a Message of mail.proto. In a transaction, it commits with the rows."""
    body = message.SerializeToString()
    declare()
    run(Op.SEND_MAIL, types=[type_of(type(message))], body=body)


class _Span(CancelScope):
    def __init__(self, name: str) -> None:
        super().__init__()
        self._name = name

    def __enter__(self) -> "_Span":
        super().__enter__()
        outer = super()._trace()
        trace_id, flags = (outer.trace_id, outer.flags) if outer else (os.urandom(16), _SAMPLED)
        self._own = Trace(trace_id, os.urandom(8), flags)
        self._start_us, self._began_ns = time.time_ns() // 1000, time.monotonic_ns()
        return self

    def __exit__(self, *exception: object) -> None:
        super().__exit__()
        outer = super()._trace()
        if self._own.flags & _SAMPLED:
            post(
                Op.SPAN,
                name=self._name,
                trace=bytes(self._own),
                body=outer.span_id if outer else b"",
                values=[{"time_us": self._start_us}],
                number=time.monotonic_ns() - self._began_ns,
                status=status_of(exception[1]),
            )

    def _trace(self) -> Trace:
        return self._own


def span(name: str) -> CancelScope:
    """Record a `with` block as a span. It is the parent of the calls inside."""
    return _Span(name)


def count(name: str, amount: float = 1, /, **labels: str) -> None:
    """Add to a counter."""
    _sample(Op.ADD, name, amount, labels)


def observe(name: str, seconds: float, /, **labels: str) -> None:
    """Add a duration to a histogram."""
    _sample(Op.OBSERVE, name, seconds, labels)


def _sample(op: Op, name: str, value: float, labels: dict[str, str]) -> None:
    if not _METRIC.fullmatch(name):
        raise ValueError(f"{name!r} is not a metric's name, such as 'orders_total'")
    lines = (f"{label}:{text}".replace("\n", " ") for label, text in sorted(labels.items()))
    post(op, name="\n".join([name, *lines]), values=[{"real": value}])
