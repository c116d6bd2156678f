"""The server against a mock cell-host."""

import asyncio
import contextvars
import logging
import math
import os
import queue
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any
from unittest import mock

import cell
from peer import METADATA, MORE, PATIENCE_S, Frame, Kind, PeerTest, note, spawn
from sample import (
    Note,
    SampleClient,
    SamplerServicer,
    UnimplementedAsyncSamplerServicer,
    UnimplementedSamplerServicer,
)


def request(call: int, method: str, body: bytes = b"", **fields: int) -> Frame:
    service = "cell.ops.v1.Ops" if fields.get("channel") else "sample.v1.Sampler"
    return Frame(
        Kind.REQUEST, call, body, cell.Method(f"{service}/{method}", Note, Note).code, **fields
    )


class Server(PeerTest):
    max_threads: int | None = None

    def serve(self, **handlers: Callable[[Any, cell.Context], object]) -> None:
        echoes = dict.fromkeys(SamplerServicer.__abstractmethods__, lambda request, _: request)
        methods = {name: staticmethod(handler) for name, handler in {**echoes, **handlers}.items()}
        self.start(type("Sampler", (SamplerServicer,), methods)())

    def start(self, servicer: cell.Servicer, *interceptors: cell.ServerInterceptor) -> None:
        self.servicer = servicer
        self.events: queue.SimpleQueue[str] = queue.SimpleQueue()
        listener = self.listen("host.sock")
        with mock.patch.dict(os.environ, CELL_HOST_SOCKET=listener.getsockname()):
            self.served = spawn(
                cell.serve, servicer, max_threads=self.max_threads, interceptors=interceptors
            )
            self.addCleanup(self.served.exception, PATIENCE_S)
            self.host = self.accept(listener, window=1)

    def expect_events(self, *events: str) -> None:
        self.assertCountEqual([self.events.get(timeout=PATIENCE_S) for _ in events], events)

    def expect_error(self, status: cell.Status) -> bytes:
        frame = self.host.expect(Kind.ERROR)
        self.assertEqual(frame.code, status)
        return frame.body

    def assert_serves(self) -> None:
        self.host.send(request(99, "Get", note("a")))
        self.assertEqual(self.host.read()[:3], (Kind.REPLY, 99, note("a")))

    def hang(self, request: Note, context: cell.Context) -> None:
        self.events.put("started")
        try:
            context.sleep(math.inf)
        finally:
            self.events.put("stopped")

    async def hang_async(self, request: Note, context: cell.Context) -> None:
        self.events.put("started")
        try:
            await asyncio.Event().wait()
        finally:
            self.events.put("stopped")

    def test_the_end_of_the_stream_cancels_handlers(self) -> None:
        self.serve(put=self.hang, tell=self.hang_async)
        self.host.send(request(1, "Put"), request(2, "Put"), request(3, "Tell"))
        self.expect_events(*["started"] * 3)
        self.assert_serves()
        self.host.close()
        self.assertIsNone(self.served.result(PATIENCE_S))
        self.expect_events(*["stopped"] * 3)

    @mock.patch("cell._server._STREAM_PATIENCE_S", 0.01)
    def test_idle_streams_leave_threads_to_other_calls(self) -> None:
        self.max_threads = 4
        self.serve(download=self.hang)
        with self.assertLogs("cell", "WARNING"):
            self.host.send(*[request(call, "Download") for call in range(1, 5)])
            self.assertIn(b"3 streams hold", self.expect_error(cell.Status.RESOURCE_EXHAUSTED))
        self.expect_events(*["started"] * 3)
        self.assert_serves()

    @mock.patch("cell._server._STREAM_PATIENCE_S", 10 * PATIENCE_S)
    def test_a_stream_gets_the_thread_of_one_that_ends(self) -> None:
        self.max_threads = 2
        self.serve(download=self.hang)
        self.host.send(request(1, "Download"), request(2, "Download"))
        self.expect_events("started")
        self.assert_serves()
        self.host.send(Frame(Kind.CANCEL, 1))
        self.expect_events("stopped", "started")

    @mock.patch("cell._server._THREAD_PATIENCE_S", 0.01)
    def test_it_is_unhealthy_while_calls_wait_for_a_thread(self) -> None:
        def health(call: int) -> bytes:
            self.host.send(request(call, "Health", channel=2))
            return self.host.expect(Kind.REPLY).body

        self.max_threads = 1
        self.serve(put=self.hang)
        self.host.send(request(1, "Put"), request(2, "Put"))
        self.expect_events("started")
        health(3)  # it has read both requests
        time.sleep(0.02)
        self.assertIn(b"for a thread", health(4))
        self.host.send(Frame(Kind.CANCEL, 2))
        self.expect_error(cell.Status.CANCELLED)
        self.assertEqual(health(5), b"\x08\x01")

    def test_each_call_has_its_own_context_variables(self) -> None:
        user = contextvars.ContextVar("user", default="nobody")

        def enter(request: Note, context: cell.Context) -> Note:
            return Note(text=str(user.set(request.text).old_value is contextvars.Token.MISSING))

        async def enter_async(request: Note, context: cell.Context) -> Note:
            return enter(request, context)

        self.max_threads = 1
        self.serve(put=enter, get=enter_async)
        for call, method in enumerate(["Put", "Put", "Get", "Get", "Put"], 1):
            self.host.send(request(call, method, note("Ada")))
            self.assertEqual(self.host.expect(Kind.REPLY).body, note("True"))

    def test_a_deadline_ends_a_call_once(self) -> None:
        self.serve(put=self.hang)
        self.host.send(request(1, "Put", timeout=5_000_000))
        self.expect_error(cell.Status.DEADLINE_EXCEEDED)
        self.assert_serves()

    def test_a_request_may_be_cancelled_before_it_starts(self) -> None:
        self.serve(put=self.hang_async)
        for frame in request(1, "Put", b"x", flags=MORE, total=9), request(2, "Put"):
            self.host.send(frame, Frame(Kind.CANCEL, frame.call))
            self.expect_error(cell.Status.CANCELLED)
        self.assert_serves()
        self.assertTrue(self.events.empty())

    def test_a_broken_handler_is_logged_and_fails_only_its_call(self) -> None:
        async def leak_cancellation(request: Note, context: cell.Context) -> None:
            raise asyncio.CancelledError

        self.serve(put=lambda *_: None, tell=lambda *_: sys.exit(), upload=leak_cancellation)
        cases = {"Put": "expected Note, got NoneType", "Tell": "SystemExit", "Upload": "Cancelled"}
        for call, (method, text) in enumerate(cases.items(), 1):
            with self.assertLogs("cell") as logs:
                self.host.send(request(call, method))
                self.expect_error(cell.Status.INTERNAL)
            self.assertIn(text, logs.output[0])
        self.assert_serves()

    def test_an_error_text_is_cut_between_characters(self) -> None:
        self.serve(put=mock.Mock(side_effect=cell.AbortedError("\n\ud800" + "ü" * 200)))
        self.host.send(request(1, "Put"))
        self.assertEqual(self.expect_error(cell.Status.ABORTED).decode(), " ?" + "ü" * 118)

    def test_a_stream_waits_for_credit_and_is_closed_by_a_cancel(self) -> None:
        def download(request: Note, context: cell.Context) -> Iterator[Note]:
            try:
                while True:
                    yield request
            finally:
                self.events.put("closed")

        self.serve(download=download)
        for frame in request(1, "Download"), Frame(Kind.CREDIT, 1, code=32):
            self.host.send(frame)
            self.host.expect(Kind.ITEM)
        self.assert_serves()
        self.host.send(Frame(Kind.CANCEL, 1))
        self.expect_error(cell.Status.CANCELLED)
        self.expect_events("closed")

    def test_calls_of_a_handler_inherit_deadline_trace_and_cancellation(self) -> None:
        client = SampleClient(rundir=self.rundir, timeout=math.inf)
        block = b"\x1c\x00\x01\x19\x00" + bytes(range(25))
        self.serve(put=lambda request, _: client.put(request))
        self.host.send(request(1, "Put", block, flags=METADATA, timeout=10**12))
        peer = self.accept()
        inner = peer.expect(Kind.REQUEST)
        self.assertEqual(inner.body, block)
        self.assertIn(inner.timeout, range(1, 10**12))
        self.host.send(Frame(Kind.CANCEL, 1))
        peer.expect(Kind.CANCEL)

    def test_handlers_see_the_drain(self) -> None:
        self.serve(put=lambda _, context: Note(text=str(context.wait_for_drain(0))))
        for frame, reply in (
            (request(1, "Put"), note("False")),
            (request(2, "Drain", channel=2), b""),
            (request(3, "Put"), note("True")),
        ):
            self.host.send(frame)
            self.assertEqual(self.host.expect(Kind.REPLY).body, reply)

    def check_interceptors(self, servicer: cell.Servicer, inner: cell.ServerInterceptor) -> None:
        def guard(method: Any, request: Any, context: cell.Context, proceed: Any) -> Any:
            if method.client_streams:
                raise cell.PermissionDeniedError(method.name)
            return proceed(Note(text=request.text + "a"), context)

        self.start(servicer, guard, inner)
        self.host.send(request(1, "Chat"))
        self.expect_error(cell.Status.PERMISSION_DENIED)
        self.host.send(request(2, "Put"))
        self.expect_error(cell.Status.UNIMPLEMENTED)
        self.host.send(request(3, "Download", note("-")))
        self.assertEqual(self.host.expect(Kind.ITEM).body, note("-abc"))

    def test_interceptors_nest_around_a_partial_servicer(self) -> None:
        class Partial(UnimplementedSamplerServicer):
            def download(self, request: Note, context: cell.Context) -> Iterator[Note]:
                yield request

        def mark(method: Any, request: Note, context: cell.Context, proceed: Any) -> Any:
            responses = proceed(Note(text=request.text + "b"), context)
            return (Note(text=each.text + "c") for each in responses)

        self.check_interceptors(Partial(), mark)

    def test_interceptors_nest_around_a_partial_async_servicer(self) -> None:
        class Partial(UnimplementedAsyncSamplerServicer):
            async def download(self, request: Note, context: cell.Context) -> AsyncIterator[Note]:
                yield request

        async def mark(method: Any, request: Note, context: cell.Context, proceed: Any) -> Any:
            responses = await proceed(Note(text=request.text + "b"), context)
            return (Note(text=each.text + "c") async for each in responses)

        self.check_interceptors(Partial(), mark)
        with self.assertRaisesRegex(TypeError, "needs an async handler"):
            cell.serve(UnimplementedSamplerServicer(), interceptors=[mark])

    def test_the_log_level_reaches_logging(self) -> None:
        self.serve()
        self.host.send(request(1, "SetLogLevel", note("err,db=debug"), channel=2))
        self.host.expect(Kind.REPLY)
        self.assertEqual(logging.root.level, logging.ERROR)

    def test_items_beyond_the_credit_end_serving(self) -> None:
        self.serve(upload=self.hang)
        self.host.send(request(1, "Upload"), *[Frame(Kind.ITEM, 1, bytes(30000))] * 10)
        self.assert_fails(self.served, cell.InternalError, "without credit")

    def test_wrong_uses_are_explained(self) -> None:
        self.serve()
        self.assertRaisesRegex(cell.FailedPreconditionError, "cell run", cell.serve, self.servicer)
        self.assertRaisesRegex(ValueError, "both", cell.serve, self.servicer, self.servicer)
        self.assertRaisesRegex(TypeError, "an instance", cell.serve, SamplerServicer)
        self.assertRaisesRegex(TypeError, "chat", SamplerServicer)
