"""Builds protobuf's message classes for a generated module."""

import base64
import contextlib
import copyreg
from collections.abc import Callable
from typing import Any, TypeVar

from google.protobuf import descriptor_pool, message_factory
from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.internal.enum_type_wrapper import EnumTypeWrapper
from google.protobuf.message import Message

from ._fields import add_checks
from ._pools import pool_with, well_known_fields

ClassT = TypeVar("ClassT", bound=type[Message])


class Schema:
    """The descriptors of a generated module, from a FileDescriptorSet in base64."""

    def __init__(self, encoded: str) -> None:
        self.descriptor_set = base64.b64decode(encoded)
        files = FileDescriptorSet.FromString(self.descriptor_set).file
        self._pool = pool_with(files)
        self._copies = set()  # of well-known classes; protobuf forgets a class that nobody holds
        if self._pool is not descriptor_pool.Default():
            for field in well_known_fields(files):
                if field.type == field.TYPE_MESSAGE:
                    cls = _class_of(self._pool.FindMessageTypeByName(field.type_name[1:]))
                    _accept_twins(cls)
                    self._copies.add(cls)

    def message(self, full_name: str, /, **renamed: str) -> Callable[[ClassT], ClassT]:
        """Return a decorator that replaces a typed declaration with protobuf's class.

        `renamed` maps Python's names of fields to the schema's: from_="from".
        """

        def replace(declared: ClassT) -> ClassT:
            descriptor = self._pool.FindMessageTypeByName(full_name)
            cls: ClassT = _class_of(descriptor)
            if "_cell_fields" in vars(cls):
                return cls  # another module has declared it
            for name in ("__module__", "__qualname__", "__doc__"):
                setattr(cls, name, getattr(declared, name))
            for name, nested in vars(declared).items():
                if isinstance(nested, type):
                    if name in descriptor.enum_types_by_name:
                        _add_stock_interface(nested, descriptor.enum_types_by_name[name])
                    setattr(cls, name, nested)
            add_checks(cls, renamed, _class_of)
            _accept_twins(cls)
            copyreg.pickle(cls, _reduce)
            return cls

        return replace


def _add_stock_interface(enum: type, descriptor: Any) -> None:
    """Let a nested enum stand in for protobuf's, as a _pb2 module may share its message."""
    stock = EnumTypeWrapper(descriptor)
    for name in ("DESCRIPTOR", "Name", "Value", "keys", "values", "items", *stock.keys()):
        if not hasattr(enum, name) and name not in ("name", "value"):
            setattr(enum, name, getattr(stock, name))


def _class_of(descriptor: Any) -> Any:
    """Return the one class of a message."""
    if hasattr(message_factory, "GetMessageClass"):
        return message_factory.GetMessageClass(descriptor)
    # The factory of protobuf 4.21 would replace existing classes, even the stock Timestamp.
    with contextlib.suppress(AttributeError, TypeError):
        if descriptor._concrete_class:
            return descriptor._concrete_class
    metaclass: Any = type(FileDescriptorSet)
    cls = metaclass(descriptor.name, (Message,), {"DESCRIPTOR": descriptor})
    for field in descriptor.fields:
        if field.message_type:
            _class_of(field.message_type)
    return cls


def _accept_twins(cls: Any) -> None:
    """Let a class compare with, and copy from, its message in other descriptor pools."""
    if "_cell_accepts_twins" in vars(cls):
        return
    cls._cell_accepts_twins = True
    full_name = cls.DESCRIPTOR.full_name

    def adopt(other: object) -> object:
        if (
            type(other) is not cls
            and isinstance(other, Message)
            and other.DESCRIPTOR.full_name == full_name
        ):
            return cls.FromString(other.SerializePartialToString())
        return other

    def wrap(stock: Any) -> Callable[[Message, object], object]:
        return lambda self, other_msg: stock(self, adopt(other_msg))

    for name in "__eq__", "__ne__", "CopyFrom", "MergeFrom":
        if name not in cls.DESCRIPTOR.fields_by_name:
            setattr(cls, name, wrap(getattr(cls, name)))


def _reduce(message: Any) -> tuple[Any, ...]:
    # protobuf's own way looks for a nested class in the default pool.
    return type(message), (), message.__getstate__()
