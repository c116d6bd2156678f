"""The statuses of cell-protocol(7), and an exception class for each."""

import enum
from collections.abc import Iterable, Sequence
from typing import ClassVar, TypeVar

from google.protobuf.message import DecodeError, Message

from ._entries import Entry

MessageT = TypeVar("MessageT", bound=Message)

# Marks travel as empty details, and say where an error comes from: see cell-protocol(7).
PASSED_ON: Entry = ("cell-passed-on", b"")
SERVER_FAULT: Entry = ("cell-server-fault", b"")
PERMANENT: Entry = ("cell-permanent", b"")


class Status(enum.IntEnum):
    """How a call ended. The numbers are gRPC's."""

    OK = 0
    CANCELLED = 1
    UNKNOWN = 2
    INVALID_ARGUMENT = 3
    DEADLINE_EXCEEDED = 4
    NOT_FOUND = 5
    ALREADY_EXISTS = 6
    PERMISSION_DENIED = 7
    RESOURCE_EXHAUSTED = 8
    FAILED_PRECONDITION = 9
    ABORTED = 10
    OUT_OF_RANGE = 11
    UNIMPLEMENTED = 12
    INTERNAL = 13
    UNAVAILABLE = 14
    DATA_LOSS = 15
    UNAUTHENTICATED = 16


class Error(Exception):
    """A call failed. A handler raises a subclass to fail its call with that status."""

    status: ClassVar[Status] = Status.UNKNOWN
    # Each has the full name of a message type, and the encoded message.
    details: Sequence[Entry] = ()
    _marks: Sequence[Entry] = ()

    def __init__(self, message: str = "", *, details: Iterable[Message] = ()) -> None:
        super().__init__(message)
        self.message = str(message)
        self.details = [(each.DESCRIPTOR.full_name, each.SerializeToString()) for each in details]

    def detail(self, kind: type[MessageT]) -> MessageT | None:
        """Return the first detail of a type, if there is one and it can be decoded."""
        encoded = next((v for name, v in self.details if name == kind.DESCRIPTOR.full_name), None)
        try:
            return None if encoded is None else kind.FromString(encoded)
        except DecodeError:
            return None

    def permanent(self) -> "Error":
        """Mark and return this error: a task or a subscriber that raises it is not retried."""
        return self._with_entries(*self.details, *self._marks, PERMANENT)

    def _with_entries(self, *entries: Entry) -> "Error":
        """Set the details and the marks, from a list that has both."""
        self._marks = list(dict(each for each in entries if each[0].startswith("cell-")).items())
        self.details = [each for each in entries if each not in self._marks]
        return self

    @staticmethod
    def from_status(status: int, message: str = "") -> "Error":
        """Return the exception for a status. Any other number gives an UnknownError."""
        return _CLASSES.get(status, UnknownError)(message)


class CancelledError(Error):
    """The caller cancelled the call."""

    status = Status.CANCELLED


class UnknownError(Error):
    """No other status fits."""

    status = Status.UNKNOWN


class InvalidArgumentError(Error):
    """The request is wrong, whatever the cell's state."""

    status = Status.INVALID_ARGUMENT


class DeadlineExceededError(Error):
    """The time ran out. The call may have been carried out."""

    status = Status.DEADLINE_EXCEEDED


class NotFoundError(Error):
    """The cell, or something that the request names, does not exist."""

    status = Status.NOT_FOUND


class AlreadyExistsError(Error):
    """The request would create something that exists."""

    status = Status.ALREADY_EXISTS


class PermissionDeniedError(Error):
    """The caller may not do this."""

    status = Status.PERMISSION_DENIED


class ResourceExhaustedError(Error):
    """A limit was reached, such as the size of a message."""

    status = Status.RESOURCE_EXHAUSTED


class FailedPreconditionError(Error):
    """The current state does not allow this."""

    status = Status.FAILED_PRECONDITION


class AbortedError(Error):
    """The call conflicted with another one."""

    status = Status.ABORTED


class OutOfRangeError(Error):
    """A value is outside its valid range."""

    status = Status.OUT_OF_RANGE


class UnimplementedError(Error):
    """The cell does not serve this method."""

    status = Status.UNIMPLEMENTED


class InternalError(Error):
    """The handler crashed, or its response cannot be decoded."""

    status = Status.INTERNAL


class UnavailableError(Error):
    """The cell cannot be reached. The call may have been carried out."""

    status = Status.UNAVAILABLE


class DataLossError(Error):
    """Data is lost or damaged."""

    status = Status.DATA_LOSS


class UnauthenticatedError(Error):
    """The caller did not prove who it is."""

    status = Status.UNAUTHENTICATED


_CLASSES: dict[int, type[Error]] = {cls.status: cls for cls in Error.__subclasses__()}
