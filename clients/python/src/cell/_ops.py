"""The methods of cell.ops.v1.Ops that cell-host leaves to the program."""

import logging
import os
from collections.abc import Callable, Sequence

from google.protobuf.wrappers_pb2 import BytesValue

from ._method import Service
from ._scope import current_scope
from ._wire import encode_error_text, method_hash

_LEVELS = {
    "err": logging.ERROR,
    "warn": logging.WARNING,
    "info": logging.INFO,
    "debug": logging.DEBUG,
}
_HEALTHY = b"\x08\x01"  # HealthReport.healthy = true

_health_reason = b""


def set_health(reason: str | None) -> None:
    """Report why this cell cannot work now. None or "" means that it is healthy."""
    global _health_reason
    _health_reason = encode_error_text(reason or "")


def ops_handlers(
    services: Sequence[Service], trouble: Callable[[], str | None], drain: Callable[[], None]
) -> dict[int, Callable[[bytes], bytes]]:
    """Return functions from an encoded request to its encoded reply, by the method's hash.

    `trouble` returns the runtime's own reason to be unhealthy.
    """

    def on_drain(_: bytes) -> bytes:
        drain()
        return b""

    descriptors = dict.fromkeys(service.schema.descriptor_set for service in services)
    names = b"".join(_field(3, service.name.encode()) for service in services)
    handlers: dict[str, Callable[[bytes], bytes]] = {
        "Ping": lambda request: request,
        "Health": lambda _: _health_report(_health_reason or encode_error_text(trouble() or "")),
        "Schema": lambda _: _field(1, b"".join(descriptors)) + names,
        "SetLogLevel": _on_set_log_level,
        "Drain": on_drain,
    }
    return {method_hash(f"cell.ops.v1.Ops/{name}"): run for name, run in handlers.items()}


def configure_logging() -> None:
    """Log in the form that `cell logs` filters, unless the program has set up logging."""
    if not logging.root.handlers:
        handler = logging.StreamHandler()
        handler.setFormatter(_Formatter())
        logging.basicConfig(level=logging.INFO, handlers=[handler])
        _set_log_level(os.environ.get("CELL_LOG", ""))


class _Formatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        level = next((name for name, least in _LEVELS.items() if record.levelno >= least), "debug")
        lines = super().format(record).splitlines()
        scope = current_scope.get()
        trace = scope._trace() if scope else None
        end = f" trace={trace.trace_id.hex()}" if trace else ""
        return "\n".join(f"level={level} sub={record.name} {line}{end}" for line in lines)


def _health_report(reason: bytes) -> bytes:
    return _field(2, reason) if reason else _HEALTHY


def _set_log_level(spec: str) -> None:
    for item in spec.split(","):
        if item in _LEVELS:
            logging.root.setLevel(_LEVELS[item])


def _on_set_log_level(request: bytes) -> bytes:
    # A LogLevel is encoded like a BytesValue.
    _set_log_level(BytesValue.FromString(request).value.decode(errors="replace"))
    return b""


def _field(number: int, value: bytes) -> bytes:
    """Encode a length-delimited field with a number below 16."""
    head, length = bytearray([number << 3 | 2]), len(value)
    while length > 0x7F:
        head.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes([*head, length]) + value
