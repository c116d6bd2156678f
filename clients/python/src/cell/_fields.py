"""Setting the fields of generated messages.

protobuf's errors often name neither the field nor the type that it wants. So its constructor and
its assignment are wrapped. The wrappers look at values only after protobuf has refused one.
"""

import operator
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message import Message

_REFUSALS = (TypeError, ValueError, AttributeError, OverflowError)
_SCALARS = {
    FieldDescriptor.TYPE_STRING: "str",
    FieldDescriptor.TYPE_BYTES: "bytes",
    FieldDescriptor.TYPE_BOOL: "bool",
    FieldDescriptor.TYPE_FLOAT: "float",
    FieldDescriptor.TYPE_DOUBLE: "float",
}


def add_checks(cls: Any, renamed: Mapping[str, str], class_of: Callable[[Any], Any]) -> None:
    """Make a message class name wrong values, and know the Python names of its fields."""
    fields = cls._cell_fields = _Fields(cls, class_of)
    stock_init, stock_setattr = cls.__init__, cls.__setattr__
    lists = [field.name for field in cls.DESCRIPTOR.fields if _is_repeated(field)]

    def init(self: Message, /, **values: object) -> None:
        if renamed:
            values = {renamed.get(name, name): value for name, value in values.items()}
        for name in lists:
            if (value := values.get(name)) is not None and type(value) is not list:
                values[name] = fields.as_collection(name, value)
        try:
            stock_init(self, **values)
        except _REFUSALS:
            pass
        else:
            return
        self.Clear()
        for name, value in values.items():
            self.MergeFrom(fields.build(name, value))

    def assign(self: Message, name: str, value: object) -> None:
        name = renamed.get(name, name)
        try:
            stock_setattr(self, name, value)
        except (TypeError, ValueError) as error:
            raise fields.explain(name, value, error) from None

    init.__qualname__ = f"{cls.__qualname__}.__init__"
    cls.__init__, cls.__setattr__ = init, assign
    for alias, name in renamed.items():
        setattr(cls, alias, property(operator.attrgetter(name)))


class _Fields:
    """The slow path of one message class."""

    def __init__(self, cls: Any, class_of: Callable[[Any], Any]) -> None:
        self._cls = cls
        self._class_of = class_of
        self._stock_init = cls.__init__
        self._by_name = cls.DESCRIPTOR.fields_by_name

    def as_collection(self, name: str, value: object) -> object:
        """Return the value of a repeated field in a form that can be read twice."""
        if isinstance(value, str):  # protobuf would take it for a list of letters
            raise self.explain(name, value, TypeError())
        return list(value) if isinstance(value, Iterator) else value

    def build(self, name: str, value: object) -> Message:
        """Return a message with one field set, or raise an error that names the field."""
        if name not in self._by_name:
            raise TypeError(f"{self._cls.__qualname__} has no field '{name}'")
        message: Message = self._cls.__new__(self._cls)
        try:
            self._stock_init(message, **{name: self._adopt(self._by_name[name], value)})
        except _REFUSALS as error:
            raise self.explain(name, value, error) from None
        return message

    def explain(self, name: str, value: object, error: Exception) -> Exception:
        """Return the error to raise for a value that protobuf refused."""
        where = f"{self._cls.__qualname__}.{name}"
        if isinstance(error, ValueError | OverflowError):
            return ValueError(f"{where}: {error}")
        return TypeError(f"{where}: expected {_expected(self._by_name[name])}, got {_got(value)}")

    def _adopt(self, field: Any, value: object) -> object:
        """Copy messages of the right name from another descriptor pool into ours."""
        wanted = field.message_type
        if wanted is None:
            return value
        if isinstance(value, Message):
            if value.DESCRIPTOR.full_name == wanted.full_name:
                return self._class_of(wanted).FromString(value.SerializePartialToString())
        elif isinstance(value, Mapping):
            if _is_map(field):
                return {key: self._adopt(wanted.fields[1], item) for key, item in value.items()}
        elif _is_repeated(field) and isinstance(value, Iterable):
            return [
                self._adopt(field, item) if isinstance(item, Message) else item for item in value
            ]
        return value


def _is_repeated(field: Any) -> bool:
    if hasattr(field, "is_repeated"):  # protobuf 7 has no `label`
        return bool(field.is_repeated)
    return bool(field.label == FieldDescriptor.LABEL_REPEATED)


def _is_map(field: Any) -> bool:
    return bool(field.message_type and field.message_type.GetOptions().map_entry)


def _expected(field: Any) -> str:
    if _is_map(field):
        return f"Mapping[{', '.join(map(_expected, field.message_type.fields))}]"
    named = field.message_type or field.enum_type
    name = named.name if named else _SCALARS.get(field.type, "int")
    return f"Iterable[{name}]" if _is_repeated(field) else name


def _got(value: object) -> str:
    def union(items: Iterable[object]) -> str:
        return " | ".join(dict.fromkeys(type(item).__name__ for item in items))

    name = type(value).__name__
    if isinstance(value, dict) and value:
        return f"{name}[{union(value)}, {union(value.values())}]"
    if isinstance(value, list | tuple | set) and value:
        return f"{name}[{union(value)}]"
    return name
