"""The socket to cell-host, which the loop and the handlers' threads share."""

import asyncio
import socket
import threading

from ._dial import READ_SIZE
from ._errors import Error, InternalError
from ._server_connection import ServerCall, ServerConnection
from ._wire import ProtocolError


class Host:
    """The loop reads. A handler's thread writes by itself, which saves a hop to the loop."""

    def __init__(self, sock: socket.socket, connection: ServerConnection) -> None:
        self.loop = asyncio.get_running_loop()
        self.lock = threading.Lock()  # guards the connection and its calls
        self.connection = connection
        self.ended: asyncio.Future[None] = self.loop.create_future()
        self._sock = sock
        self._loop_thread = threading.get_ident()
        self._is_flush_due = False  # the loop will write
        self._is_closed = False
        self.loop.add_reader(sock, self._on_readable)
        self._write()

    def finish(self, call: ServerCall, result: bytes | Error | None) -> None:
        """Answer a call, unless it has ended."""
        with self.lock:
            self.connection.finish(call, result)
            self.flush(batch=bool(self.connection.calls))

    def send(self, call: ServerCall, item: bytes) -> None:
        """Send an item of a writable call."""
        with self.lock:
            if not call.is_done:
                self.connection.send_item(call, item)
                self.flush(batch=True)

    def take(self, call: ServerCall) -> bytes | None:
        """Return the next item of a readable call, or None at the end."""
        with self.lock:
            if not call.inbox:
                return None
            item = call.inbox.popleft()
            self.connection.grant(call, item)
            self.flush()
            return item

    def flush(self, *, batch: bool = False) -> None:
        """Write the output. With `batch`, more output may join it first. Hold the lock."""
        if self._is_flush_due or self._is_closed or not self.connection.output:
            return
        if not batch:
            self._write()
            return
        self._is_flush_due = True
        if threading.get_ident() == self._loop_thread:
            self.loop.call_soon(self._on_flush_due)
        else:
            self.loop.call_soon_threadsafe(self._on_flush_due)

    def close(self) -> None:
        """Close the socket. Later output is dropped."""
        with self.lock:
            self._is_closed = True
            self.loop.remove_reader(self._sock)
            self.loop.remove_writer(self._sock)
            self._sock.close()

    def _write(self) -> None:
        output = self.connection.output
        try:
            del output[: self._sock.send(output, socket.MSG_NOSIGNAL)]
        except BlockingIOError:
            pass
        except ConnectionError:
            output.clear()  # the reader sees the end, too
        if output:
            self._is_flush_due = True
            self.loop.call_soon_threadsafe(self._await_room)

    def _await_room(self) -> None:
        if not self._is_closed:
            self.loop.add_writer(self._sock, self._on_writable)

    def _on_writable(self) -> None:
        self.loop.remove_writer(self._sock)
        self._on_flush_due()

    def _on_flush_due(self) -> None:
        with self.lock:
            self._is_flush_due = False
            self.flush()

    def _on_readable(self) -> None:
        if self.ended.done():
            return
        try:
            data = self._sock.recv(READ_SIZE)
        except BlockingIOError:
            return
        except ConnectionError:
            data = b""
        if not data:
            self.ended.set_result(None)
            return
        try:
            with self.lock:
                self.connection.receive(data)
                self.flush()
        except ProtocolError as error:
            self.ended.set_exception(InternalError(f"cell-host broke the protocol: {error}"))
