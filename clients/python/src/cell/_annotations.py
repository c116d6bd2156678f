"""Annotations for the fields that protobuf lets you change in place, but not assign."""

from typing import TYPE_CHECKING, Generic, NoReturn, TypeVar

from google.protobuf.internal import containers

from ._method import MessageT

T = TypeVar("T")
KeyT = TypeVar("KeyT", bound=int | str)
ScalarT = TypeVar("ScalarT", bound=float | str | bytes)


class _Unassignable(Generic[T]):
    if TYPE_CHECKING:

        def __get__(self, instance: object, owner: object) -> T: ...
        def __set__(self, instance: object, value: NoReturn) -> None: ...


class Submessage(_Unassignable[MessageT]):
    """A message in a message. Set its fields, or call its CopyFrom()."""


class RepeatedScalar(_Unassignable[containers.RepeatedScalarFieldContainer[ScalarT]]):
    """A list of numbers, strings or bytes."""


class RepeatedMessage(_Unassignable[containers.RepeatedCompositeFieldContainer[MessageT]]):
    """A list of messages."""


class ScalarMap(_Unassignable[containers.ScalarMap[KeyT, ScalarT]]):
    """A map to numbers, strings or bytes."""


class MessageMap(_Unassignable[containers.MessageMap[KeyT, MessageT]]):
    """A map to messages."""
