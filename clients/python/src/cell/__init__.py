"""Call and serve cells. See cell-python(7).

`cell generate --language python` writes the clients and servicers that use this package.
Method, Schema, Service and the annotations of fields are for that generated code.
"""

from ._annotations import MessageMap, RepeatedMessage, RepeatedScalar, ScalarMap, Submessage
from ._async_client import AsyncClient, AsyncDuplexStream, AsyncStream
from ._blocking_client import Client, DuplexStream, Stream
from ._buckets import Blob, Bucket
from ._context import Context
from ._errors import (
    AbortedError,
    AlreadyExistsError,
    CancelledError,
    DataLossError,
    DeadlineExceededError,
    Error,
    FailedPreconditionError,
    InternalError,
    InvalidArgumentError,
    NotFoundError,
    OutOfRangeError,
    PermissionDeniedError,
    ResourceExhaustedError,
    Status,
    UnauthenticatedError,
    UnavailableError,
    UnimplementedError,
    UnknownError,
)
from ._handler import ServerInterceptor
from ._hosted import (
    check_locks,
    count,
    leader,
    mutex,
    observe,
    publish,
    send_mail,
    span,
    start_job,
    validate,
)
from ._interceptors import ClientInterceptor, OutgoingCall, StreamListener
from ._metadata import Caller, Metadata, ReplyMetadata, Trace
from ._method import Method, Service, Servicer
from ._ops import set_health
from ._schema import Schema
from ._scope import CancelScope
from ._server import serve, serve_async
from ._tables import Range, Table, atomic, execute, execute_returning, query
from ._work import work

__all__ = [
    "AbortedError",
    "AlreadyExistsError",
    "AsyncClient",
    "AsyncDuplexStream",
    "AsyncStream",
    "Blob",
    "Bucket",
    "Caller",
    "CancelScope",
    "CancelledError",
    "Client",
    "ClientInterceptor",
    "Context",
    "DataLossError",
    "DeadlineExceededError",
    "DuplexStream",
    "Error",
    "FailedPreconditionError",
    "InternalError",
    "InvalidArgumentError",
    "MessageMap",
    "Metadata",
    "Method",
    "NotFoundError",
    "OutOfRangeError",
    "OutgoingCall",
    "PermissionDeniedError",
    "Range",
    "RepeatedMessage",
    "RepeatedScalar",
    "ReplyMetadata",
    "ResourceExhaustedError",
    "ScalarMap",
    "Schema",
    "ServerInterceptor",
    "Service",
    "Servicer",
    "Status",
    "Stream",
    "StreamListener",
    "Submessage",
    "Table",
    "Trace",
    "UnauthenticatedError",
    "UnavailableError",
    "UnimplementedError",
    "UnknownError",
    "atomic",
    "check_locks",
    "count",
    "execute",
    "execute_returning",
    "leader",
    "mutex",
    "observe",
    "publish",
    "query",
    "send_mail",
    "serve",
    "serve_async",
    "set_health",
    "span",
    "start_job",
    "validate",
    "work",
]

# Tracebacks and pickles use the public names.
for _class in (Error, *Error.__subclasses__()):
    _class.__module__ = __name__
