"""Builds protobuf's message classes for a generated module.

A module normally has a descriptor pool of its own, so that it conflicts with no other. But a
field can hold a stock Timestamp only if its message is in protobuf's default pool. So a schema
with such fields goes there, unless another version of it is there already.
"""

import base64
import contextlib
import copyreg
import importlib
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeVar

from google.protobuf import descriptor_database, descriptor_pool, message_factory
from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
    FileDescriptorSet,
)
from google.protobuf.internal.enum_type_wrapper import EnumTypeWrapper
from google.protobuf.message import Message

from ._fields import add_checks

ClassT = TypeVar("ClassT", bound=type[Message])


class Schema:
    """The descriptors of a generated module, from a FileDescriptorSet in base64."""

    def __init__(self, encoded: str) -> None:
        self.descriptor_set = base64.b64decode(encoded)
        self._pool = _load(FileDescriptorSet.FromString(self.descriptor_set).file)

    def message(self, full_name: str, /, **renamed: str) -> Callable[[ClassT], ClassT]:
        """Return a decorator that replaces a typed declaration with protobuf's class.

        `renamed` maps Python's names of fields to the schema's: from_="from".
        """

        def replace(declared: ClassT) -> ClassT:
            descriptor = self._pool.FindMessageTypeByName(full_name)
            cls: ClassT = _class_of(descriptor)
            for name in ("__module__", "__qualname__", "__doc__"):
                setattr(cls, name, getattr(declared, name))
            for name, nested in vars(declared).items():
                if isinstance(nested, type):
                    if name in descriptor.enum_types_by_name:
                        _add_stock_interface(nested, descriptor.enum_types_by_name[name])
                    setattr(cls, name, nested)
            add_checks(cls, renamed, _class_of)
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


def _load(files: Iterable[FileDescriptorProto]) -> Any:
    """Return a pool that has the files."""
    serialized = [_stock_file(file.name) or _as_protoc_embeds(file) for file in files]
    fields = (
        field
        for file in files
        if not _stock_file(file.name)
        for field in _fields(file.message_type)
    )
    if any(field.type_name.startswith(".google.protobuf.") for field in fields):
        try:
            return _fill(descriptor_pool.Default(), serialized)
        except (TypeError, descriptor_database.Error):
            pass  # a file or a name is taken
    return _fill(descriptor_pool.DescriptorPool(), serialized)


def _fill(pool: Any, files: Iterable[bytes]) -> Any:
    for file in files:
        pool.AddSerializedFile(file)
    return pool


def _stock_file(name: str) -> bytes | None:
    """Return the library's own version of a well-known file."""
    if not name.startswith("google/protobuf/"):
        return None
    module = importlib.import_module(name.removesuffix(".proto").replace("/", ".") + "_pb2")
    return bytes(module.DESCRIPTOR.serialized_pb)


def _as_protoc_embeds(file: FileDescriptorProto) -> bytes:
    """Encode a file like its _pb2 module does. A pool accepts an equal file twice."""
    file.ClearField("source_code_info")
    for field in _fields(file.message_type):
        first, *others = field.name.split("_")
        if field.json_name == first + "".join(word[:1].upper() + word[1:] for word in others):
            field.ClearField("json_name")
    return file.SerializeToString()


def _fields(messages: Iterable[DescriptorProto]) -> Iterator[FieldDescriptorProto]:
    for message in messages:
        yield from message.field
        yield from _fields(message.nested_type)


def _reduce(message: Any) -> tuple[Any, ...]:
    # protobuf's own way looks for a nested class in the default pool.
    return type(message), (), message.__getstate__()
