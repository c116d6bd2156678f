"""Sends steps to cell-host. The contract is core/commands/cell-host/assist/assist.proto."""

import asyncio
import contextlib
import copy
import enum
import functools
import math
import os
import threading
from collections.abc import Iterator
from contextvars import ContextVar
from time import monotonic
from typing import Any

from google.protobuf import descriptor_pool
from google.protobuf.descriptor_pb2 import FieldDescriptorProto as Field
from google.protobuf.descriptor_pb2 import FileDescriptorProto
from google.protobuf.message import Message

from ._blocking_client import Client, DuplexStream
from ._errors import (
    SERVER_FAULT,
    DeadlineExceededError,
    Error,
    FailedPreconditionError,
    InternalError,
    Status,
)
from ._method import AnyMethod, Method
from ._ops import _field
from ._schema import _class_of
from ._scope import CancelScope, current_scope
from ._wire import OPS_CHANNEL

Op = enum.IntEnum(
    "Op",
    "DEFINE DECLARE GET PUT INSERT UPDATE DELETE INCREMENT SCAN COUNT QUERY "
    "ATOMIC MUTEX LEADER LEAVE HELD VALIDATE PUBLISH START_JOB SPAN ADD OBSERVE STOP SEND_MAIL "
    "EXEC BUCKET BLOB_STAT BLOB_LIST BLOB_DELETE BLOB_CREATE BLOB_OPEN BLOB_WRITE BLOB_READ",
)

# The fields of each message, numbered from 1. A star marks a list.
_MESSAGES = {
    "Type": "schema:uint32 name:string",
    "Value": "integer:int64 natural:uint64 real:double text:string data:bytes truth:bool "
    "time_us:int64",
    "Step": "op:int32 types:*Type name:string text:string body:bytes number:int64 values:*Value "
    "to:*Value prefix:bool backwards:bool no_wait:bool status:uint32 timeout_ms:uint64 trace:bytes",
    "Result": "status:uint32 text:bytes rows:*bytes number:uint64",
}

_block: ContextVar["Block | None"] = ContextVar("cell.block", default=None)
_schemas: dict[object, int] = {}
_schemas_lock = threading.Lock()


@functools.cache
def _method(name: str) -> AnyMethod:
    file = FileDescriptorProto(name="assist.proto")
    for message_name, fields in _MESSAGES.items():
        message = file.message_type.add(name=message_name)
        for number, text in enumerate(fields.split(), 1):
            label = Field.LABEL_REPEATED if "*" in text else Field.LABEL_OPTIONAL
            field = message.field.add(number=number, label=label)
            field.name, kind = text.replace("*", "").split(":")
            if kind in _MESSAGES:
                field.type_name, kind = f".{kind}", "message"
            field.type = Field.Type.Value(f"TYPE_{kind.upper()}")
    pool: Any = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(file.SerializeToString())
    return Method(
        f"cell.assist.v1.Assist/{name}",
        _class_of(pool.FindMessageTypeByName("Step")),
        _class_of(pool.FindMessageTypeByName("Result")),
        channel=OPS_CHANNEL,
        client_streams=name != "Run",
        server_streams=name != "Run",
    )


@functools.cache
def _client(use: str) -> Client:
    """Each use has a connection, so blocks that wait for a lock cannot hold up other steps."""
    if rundir := os.environ.get("CELL_ASSIST_DIR"):
        return Client("host", rundir=rundir, timeout=math.inf)
    raise _misuse(
        "$CELL_ASSIST_DIR is not set: start this program with `cell run`, "
        "on a node that is not older than this runtime"
    )


def _step(op: Op, fields: dict[str, Any]) -> Any:
    if asyncio._get_running_loop():
        raise _misuse(
            f"{op.name.lower()} would block the event loop; call it through asyncio.to_thread()"
        )
    step = _method("Run").request(op=op, **fields)
    scope = current_scope.get()
    if scope and op != Op.LEAVE:
        if reason := cancellation():
            raise copy.copy(reason)
        if scope._deadline < math.inf:
            step.timeout_ms = max(1, math.ceil((scope._deadline - monotonic()) * 1000))
        step.trace = bytes(scope._trace() or b"")
    return step


def _checked(result: Any) -> Any:
    if result is None:
        raise InternalError("cell-host has ended a block that was open")
    if not result.status:
        return result
    error = Error.from_status(result.status, result.text.decode(errors="replace"))
    rows = result.rows
    raise error._with_entries(*((rows[i].decode(), rows[i + 1]) for i in range(0, len(rows), 2)))


def _misuse(text: str) -> Error:
    return FailedPreconditionError(text)._with_entries(SERVER_FAULT)


def cancellation() -> Error | None:
    """Return why the current handler or scope was cancelled, if it was."""
    scope = current_scope.get()
    while scope and not scope._reason and not scope._shield:
        scope = scope._parent
    return scope._reason if scope else None


def status_of(error: object) -> int:
    """Return the status that a handler's caller would get."""
    if error is None:
        return 0
    return error.status if isinstance(error, Error) else Status.INTERNAL


def open_stream(name: str) -> DuplexStream[Any, Any]:
    """Begin a call that outlasts its handler: a lock must stay while its block runs."""
    with CancelScope(shield=True):
        return _client(name)._duplex_stream(_method(name), None, None, None)


def run_alone(op: Op, **fields: Any) -> Any:
    """Run a step outside all blocks, and return its result."""
    return _checked(_client("Run")._unary(_method("Run"), _step(op, fields), {}, None, None))


def run(op: Op, **fields: Any) -> Any:
    """Run a step in the current block, if there is one."""
    block = _block.get()
    return block.run(op, **fields) if block else run_alone(op, **fields)


def post(op: Op, **fields: Any) -> None:
    """Send a step that may be lost."""
    with contextlib.suppress(Error), CancelScope(shield=True):
        _client("Run")._one_way(_method("Run"), None, {"op": op, **fields}, 1.0, None)


def check_class(cls: object) -> None:
    """Raise TypeError unless this is the class of a message."""
    if not isinstance(cls, type):
        raise TypeError(f"expected a message class, got an instance of {type(cls).__name__}")
    if not issubclass(cls, Message):
        raise TypeError(f"expected a message, got {cls.__name__}")


def type_of(cls: type[Message]) -> dict[str, object]:
    """Return how steps name a message. The host gets its file once."""
    check_class(cls)
    file = cls.DESCRIPTOR.file
    with _schemas_lock:
        if file not in _schemas:
            body = b"".join(_field(1, each) for each in _files(file, {}).values())
            _schemas[file] = run_alone(Op.DEFINE, body=body).number
    return {"schema": _schemas[file], "name": cls.DESCRIPTOR.full_name}


def _files(file: Any, found: dict[str, bytes]) -> dict[str, bytes]:
    if file.name not in found:
        for imported in file.dependencies:
            _files(imported, found)
        found[file.name] = file.serialized_pb
    return found


class Block:
    """An open transaction or lock. It runs one step or inner block at a time."""

    number = 0  # of the result that opened it

    def __init__(self, stream: DuplexStream[Any, Any], outer: "Block | None") -> None:
        self.stream = stream
        self.outer = outer
        self.is_entered = True
        self._lock = threading.Lock()
        self._has_ended = False

    @contextlib.contextmanager
    def turn(self) -> Iterator[None]:
        """Keep other threads out."""
        scope = current_scope.get()
        left = scope._deadline - monotonic() if scope else math.inf
        if not self._lock.acquire(timeout=min(max(left, 0), threading.TIMEOUT_MAX)):
            raise DeadlineExceededError("another thread uses this transaction or lock")
        try:
            if self._has_ended:
                raise _misuse("the transaction or lock has ended")
            yield
        finally:
            self._lock.release()

    def run(self, op: Op, **fields: Any) -> Any:
        """Run a step, and return its result."""
        with self.turn():
            return self._exchange(op, fields)

    def leave(self, error: BaseException | None, is_atomic: bool = False) -> bool:
        """Return whether the block must run again. The caller raises its own `error`."""
        if self._has_ended and error is not None:
            return False
        blocks = open_blocks()
        if self in blocks[1:]:
            # The inner block has the turn, and cannot end while this thread waits for it.
            self.stream.cancel()
            for block in blocks:
                block._has_ended = True
        if self._has_ended:
            raise _misuse(
                "locks and transactions ended out of order; close a generator that holds a lock "
                "in the block that started it"
            )
        status = status_of(error)
        if error is not None and not isinstance(error, Exception):
            status = Status.CANCELLED  # Another run would swallow an exit or an interrupt.
        with self._lock:
            self._has_ended = True
            try:
                self._has_ended = not self._exchange(Op.LEAVE, {"status": status}).number
            except Error as failure:
                # Another status means that the error may rest on torn reads.
                is_unconfirmed = is_atomic and status not in (failure.status, Status.CANCELLED)
                if error is None or is_unconfirmed:
                    raise
            return not self._has_ended

    def _exchange(self, op: Op, fields: dict[str, Any]) -> Any:
        self.stream.send(_step(op, fields))
        return _checked(self.stream.receive())


def open_blocks() -> list[Block]:
    """Return the blocks around this call. The innermost is the first."""
    blocks, block = [], _block.get()
    while block:
        if block.is_entered:
            blocks.append(block)
        block = block.outer
    return blocks


def _forget(block: Block) -> None:
    """A generator may end its block out of order, or in another context."""
    block.is_entered = False
    if _block.get() is block:
        _block.set(next(iter(open_blocks()), None))


@contextlib.contextmanager
def enter(op: Op, **fields: Any) -> Iterator[Block]:
    """Open a block, and make it the current one. The caller must leave it."""
    outer, scope = _block.get(), current_scope.get()
    with contextlib.ExitStack() as stack:
        if outer:
            stack.enter_context(outer.turn())
        block = Block(outer.stream if outer else stack.enter_context(open_stream("Block")), outer)
        with contextlib.ExitStack() as waiting:
            if scope and not outer:
                waiting.callback(scope._unsubscribe, block)
                scope._subscribe(block, lambda _: block.stream.cancel())
            block.number = block.run(op, **fields).number
        _block.set(block)
        stack.callback(_forget, block)
        yield block
