"""How generated code describes its methods and services."""

import abc
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from google.protobuf.message import DecodeError, Message

from ._errors import Error
from ._schema import Schema
from ._wire import method_hash

RequestT = TypeVar("RequestT", bound=Message)
ResponseT = TypeVar("ResponseT", bound=Message)
MessageT = TypeVar("MessageT", bound=Message)


class Method(Generic[RequestT, ResponseT]):
    """One method of a service, such as "cell.greeter.v1.Greeter/Greet"."""

    def __init__(
        self,
        name: str,
        request: type[RequestT],
        response: type[ResponseT],
        *,
        channel: int = 0,
        client_streams: bool = False,
        server_streams: bool = False,
        idempotent: bool = False,
    ) -> None:
        self.name = name
        self.code = method_hash(name)
        self.request = request
        self.response = response
        self.channel = channel
        self.client_streams = client_streams
        self.server_streams = server_streams
        self.idempotent = idempotent

    def request_of(self, request: RequestT | None, fields: Mapping[str, object]) -> RequestT:
        """Return the request of a stub as a new message, which interceptors may change."""
        return self.request.FromString(self.encode_arguments(request, fields))

    def encode_arguments(self, request: RequestT | None, fields: Mapping[str, object]) -> bytes:
        """Encode the request of a stub, which takes a message or its fields."""
        if request is None:
            return self.request(**fields).SerializeToString()
        for name, value in fields.items():
            if value is not None:
                raise TypeError(f"{self.name}: got both a request and its field '{name}'")
        return self.encode(self.request, request)

    def encode(self, cls: type[Message], message: object) -> bytes:
        """Encode a message of a class, or the same message of another generated module."""
        if type(message) is cls or (
            isinstance(message, Message)
            and message.DESCRIPTOR.full_name == cls.DESCRIPTOR.full_name
        ):
            return message.SerializeToString()
        raise TypeError(f"{self.name}: expected {cls.__name__}, got {type(message).__name__}")

    def decode(self, cls: type[MessageT], body: bytes, failure: type[Error]) -> MessageT:
        """Decode a message from the peer, or raise `failure`."""
        try:
            return cls.FromString(body)
        except (DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise failure(f"{self.name}: cannot decode {cls.__name__}: {error}") from None


AnyMethod = Method[Any, Any]


@dataclass(frozen=True)
class Service:
    """A service, with its methods under the names of their handlers."""

    name: str
    schema: Schema
    methods: Mapping[str, AnyMethod]


class Servicer(metaclass=abc.ABCMeta):  # noqa: B024 (generated classes add the methods)
    """The base of generated servicers. Each of them sets `_cell_service`."""


def services_of(servicer: object) -> list[Service]:
    """Return the services that an object implements. It may inherit several."""
    if not isinstance(servicer, Servicer):
        raise TypeError(f"expected an instance of a generated servicer, got {servicer!r}")
    return [service for cls in type(servicer).mro() if (service := vars(cls).get("_cell_service"))]
