"""Chooses the descriptor pool of a generated module.

Modules share a private pool, so that a message has one class in all of them. Another version of
a file gets another pool.

A field can hold a stock Timestamp only if its message is in protobuf's default pool. So a schema
with such fields goes there, if it can. That pool takes a file twice only if both are exactly
equal, and a _pb2 module fails otherwise. So that module goes first if it can be found.
"""

import contextlib
import importlib
import os
import sys
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from google.protobuf import descriptor_database, descriptor_pool
from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
)

_private_pools: list[Any] = []


def pool_with(files: Sequence[FileDescriptorProto]) -> Any:
    """Return a pool that has the files. Each file comes after its imports."""
    if any(well_known_fields(files)):
        for file in files:
            _import_stock_module(file)
        if _try_to_add(descriptor_pool.Default(), files):
            return descriptor_pool.Default()
    for pool in _private_pools:
        if _try_to_add(pool, files):
            return pool
    pool = descriptor_pool.DescriptorPool()
    _add(pool, files)
    _private_pools.append(pool)
    return pool


def well_known_fields(files: Iterable[FileDescriptorProto]) -> Iterator[FieldDescriptorProto]:
    """Yield the schema's own fields that have one of protobuf's types."""
    for file in files:
        if not _is_well_known(file):
            for message in _messages(file.message_type):
                yield from (f for f in message.field if f.type_name.startswith(".google.protobuf."))


def _is_well_known(file: FileDescriptorProto) -> bool:
    return file.name.startswith("google/protobuf/")


def _stock_name(file: FileDescriptorProto) -> str:
    """Return the name of the module that protoc makes of a file."""
    return file.name.removesuffix(".proto").replace("-", "_").replace("/", ".") + "_pb2"


def _import_stock_module(file: FileDescriptorProto) -> None:
    # find_spec() would import whatever has the name of the file's folder.
    name = _stock_name(file)
    path = name.replace(".", "/") + ".py"
    if any(os.path.isfile(os.path.join(folder, path)) for folder in sys.path):
        with contextlib.suppress(Exception):  # the program may never use that module
            importlib.import_module(name)


def _try_to_add(pool: Any, files: Iterable[FileDescriptorProto]) -> bool:
    missing = []
    for file in files:
        try:
            present = FileDescriptorProto.FromString(pool.FindFileByName(file.name).serialized_pb)
        except KeyError:
            if _has_taken_name(pool, file):
                return False
            missing.append(file)
        else:
            if not _is_well_known(file) and _types_of(present) != _types_of(file):
                return False
    try:
        _add(pool, missing)
    except (TypeError, descriptor_database.Error):  # an enum's value or an extension's number
        return False
    return True


def _has_taken_name(pool: Any, file: FileDescriptorProto) -> bool:
    declared: list[Any] = [*file.message_type, *file.enum_type, *file.service, *file.extension]
    for each in declared:
        with contextlib.suppress(KeyError):
            pool.FindFileContainingSymbol(f"{file.package}.{each.name}".lstrip("."))
            return True
    return False


def _add(pool: Any, files: Iterable[FileDescriptorProto]) -> None:
    for file in files:
        if _is_well_known(file):  # the library's own version
            encoded = importlib.import_module(_stock_name(file)).DESCRIPTOR.serialized_pb
        else:
            encoded = _as_protoc_embeds(file).SerializeToString()
        pool.AddSerializedFile(encoded)


def _types_of(file: FileDescriptorProto) -> tuple[object, ...]:
    """Return what decides the classes of a file."""
    file = _as_protoc_embeds(file)
    types: list[Any] = [*file.message_type, *file.enum_type, *file.extension]
    return file.package, file.syntax == "proto3", [each.SerializeToString() for each in types]


def _as_protoc_embeds(file: FileDescriptorProto) -> FileDescriptorProto:
    """Remove what a _pb2 module does not have: comments, and the usual JSON names."""
    file.ClearField("source_code_info")
    fields = list(file.extension)
    for message in _messages(file.message_type):
        fields += [*message.field, *message.extension]
    for field in fields:
        first, *others = field.name.split("_")
        if field.json_name == first + "".join(word[:1].upper() + word[1:] for word in others):
            field.ClearField("json_name")
    return file


def _messages(messages: Iterable[DescriptorProto]) -> Iterator[DescriptorProto]:
    for message in messages:
        yield message
        yield from _messages(message.nested_type)
