"""Both clients against a mock server."""

import asyncio
import contextvars
import itertools
import math
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any

import cell
from peer import EVERY_CALL, MORE, PATIENCE_S, Frame, Kind, PeerTest, hello, note, spawn
from sample import AsyncSampleClient, Note, SampleClient


class Mark(cell.ClientInterceptor, cell.StreamListener):
    """Appends a letter to messages."""

    def __init__(self, letter: str) -> None:
        self.letter = letter
        self.ends: list[type] = []

    def intercept_unary(self, call: cell.OutgoingCall, proceed: Any) -> Any:
        call.request.text += self.letter
        return proceed(call)

    def intercept_stream(self, call: cell.OutgoingCall) -> cell.StreamListener:
        call.timeout = 1000
        return self

    def on_send(self, request: Note) -> Note:
        return Note(text=request.text + self.letter)

    def on_receive(self, response: Note) -> Note:
        return self.on_send(response)

    def on_end(self, error: BaseException | None) -> None:
        self.ends.append(type(error))


class Blocking(PeerTest):
    client_class: Any = SampleClient

    def setUp(self) -> None:
        super().setUp()
        self.client = self.client_class(rundir=self.rundir, timeout=math.inf)
        self.addCleanup(lambda: self.call("close").result(PATIENCE_S))

    def call(self, method: str, *args: object, **keywords: object) -> Future[Any]:
        """Start a call. The result of a stream is a list."""

        def run() -> object:
            result = getattr(self.client, method)(*args, **keywords)
            return list(result) if isinstance(result, cell.Stream) else result

        return spawn(contextvars.copy_context().run, run)

    def test_an_old_server_gets_the_key_and_no_values(self) -> None:
        metadata = cell.Metadata(idempotency_key=b"k", values={"a": "b"})
        call = self.call("put", text="x", metadata=metadata)
        peer = self.accept()
        self.assertEqual(peer.expect(Kind.REQUEST).body, b"\4\0\3\1\0k" + note("x"))
        peer.send(Frame(Kind.REPLY, 1))
        self.assert_text(call, "")

    def test_interceptors_nest_around_calls_and_streams(self) -> None:
        outer, sent = Mark("a"), Note(text="-")
        self.client = self.client_class(rundir=self.rundir, interceptors=[outer, Mark("b")])
        call = self.call("put", sent)
        peer = self.accept()
        peer.echo()
        self.assert_text(call, "-ab")
        self.call("tell_one_way", sent).result(PATIENCE_S)
        self.assertEqual(peer.expect(Kind.ONE_WAY).body, note("-ab"))

        call = self.call("upload", [sent])
        first, item, _ = peer.read(), peer.read(), peer.read()
        self.assertGreater(first.timeout, 0)
        peer.echo(item)
        self.assert_text(call, "-abba")
        call = self.call("download", sent)
        first = peer.read()
        self.assertEqual(first.body, note("-ab"))
        peer.send(Frame(Kind.ERROR, first.call, code=5))
        self.assert_fails(call, cell.NotFoundError)
        self.assertEqual(outer.ends, [type(None), cell.NotFoundError])

    def test_goaway_finishes_old_calls_and_moves_new_ones(self) -> None:
        slow = self.call("put", text="slow")
        old = self.accept()
        request = old.expect(Kind.REQUEST)
        quick = self.call("put")
        old.send(Frame(Kind.GOAWAY, EVERY_CALL), Frame(Kind.REPLY, old.read().call))
        self.assert_text(quick, "")
        later = self.call("put", text="later")
        self.accept().echo()
        self.assert_text(later, "later")
        old.echo(request)
        self.assert_text(slow, "slow")
        old.expect_close()

    def test_a_stream_that_was_not_taken_is_repeated_with_its_items(self) -> None:
        call = self.call("upload", [Note(text="a"), Note(text="b")])
        for answer in Frame(Kind.GOAWAY), Frame(Kind.REPLY, 1, note("ab")):
            peer = self.accept()
            self.assertEqual([peer.read().body for _ in range(4)], [b"", note("a"), note("b"), b""])
            peer.send(answer)
        self.assert_text(call, "ab")

    def test_only_an_idempotent_call_is_repeated_after_a_loss(self) -> None:
        put, get = self.call("put"), self.call("get", text="again")
        peer = self.accept()
        peer.read()
        peer.send(Frame(Kind.GOAWAY, peer.read().call, b"no route", code=14))
        self.assert_fails(put, cell.UnavailableError, "^no route$")
        self.accept().echo()
        self.assert_text(get, "again")

    def test_a_second_loss_ends_a_call(self) -> None:
        call = self.call("get")
        for is_taken in False, True, False, True:
            peer = self.accept()
            peer.expect(Kind.REQUEST)
            if is_taken:
                peer.send(Frame(Kind.GOAWAY, 1, b"crashed", code=14))
            else:
                peer.send(Frame(Kind.GOAWAY))
        self.assert_fails(call, cell.UnavailableError, "^crashed$")

    def test_an_error_of_the_handler_is_not_repeated(self) -> None:
        call, peer = self.call("get"), self.accept()
        peer.send(Frame(Kind.ERROR, peer.read().call, b"a\x1bb", code=14))
        self.assert_fails(call, cell.UnavailableError, "^a b$")

    def test_a_connection_that_closed_while_idle_costs_no_call(self) -> None:
        for text in "ab":
            call, peer = self.call("put", text=text), self.accept()
            peer.echo()
            self.assert_text(call, text)
            peer.close()

    def test_a_one_way_call_sees_an_unread_goaway(self) -> None:
        call, peer = self.call("connect"), self.accept()
        call.result(PATIENCE_S)
        peer.send(Frame(Kind.GOAWAY))
        call = self.call("tell_one_way", text="a")
        self.assertEqual(self.accept().expect(Kind.ONE_WAY).body, note("a"))
        self.assertIsNone(call.result(PATIENCE_S))

    def test_connect_reports_a_refusal_from_connect_sock(self) -> None:
        listener = self.listen("connect.sock")
        self.client = self.client_class("far@node2", rundir=self.rundir)
        call, peer = self.call("connect"), self.accept_silently(listener)
        self.assertEqual(peer.input.readline(), b"far@node2\n")
        peer.send(hello(), Frame(Kind.GOAWAY, 0, b"not you", code=7))
        self.assert_fails(call, cell.PermissionDeniedError, "not you")

    def test_a_missing_node_is_named(self) -> None:
        self.listener.close()
        self.assert_fails(self.call("put"), cell.UnavailableError, "no node runs at /")

    def test_a_long_path_works(self) -> None:
        (long := self.rundir / ("x" * 120)).symlink_to(".")
        self.client = self.client_class(rundir=long)
        call = self.call("put", text="a")
        self.accept().echo()
        self.assert_text(call, "a")

    def test_a_silent_server_meets_the_deadline(self) -> None:
        self.assert_fails(self.call("put", timeout=0.01), cell.DeadlineExceededError, "Put")

    def test_a_cancelled_call_keeps_its_place_until_its_answer(self) -> None:
        with cell.CancelScope() as scope:
            first = self.call("put")
        peer = self.accept(calls_max=1)
        request = peer.read()
        scope.cancel()
        self.assert_fails(first, cell.CancelledError)
        peer.expect(Kind.CANCEL)
        self.assert_fails(self.call("put", timeout=0.02), cell.DeadlineExceededError)
        last = self.call("put", text="last")
        peer.echo(request)
        peer.echo()
        self.assert_text(last, "last")

    def test_interleaved_fragments_are_joined(self) -> None:
        calls, peer = [self.call("put", text=text) for text in ("one", "two")], self.accept()
        requests = peer.read(), peer.read()
        frames = [Frame(Kind.REPLY, r.call, r.body[:3], flags=MORE, total=5) for r in requests]
        frames += [Frame(Kind.REPLY, r.call, r.body[3:]) for r in requests]
        for byte in b"".join(map(bytes, frames)):
            peer.sock.sendall(bytes([byte]))
        self.assertEqual([call.result(PATIENCE_S).text for call in calls], ["one", "two"])

    def test_a_message_over_a_limit_fails_only_its_call(self) -> None:
        call, peer = self.call("put", text="x" * 9), self.accept(message_max=10)
        self.assert_fails(call, cell.ResourceExhaustedError, "11 bytes, limit 10")
        call = self.call("put")
        first = Frame(Kind.REPLY, peer.read().call, b"x", flags=MORE, total=1 << 30)
        peer.send(first, first._replace(total=0))
        self.assert_fails(call, cell.ResourceExhaustedError)
        peer.expect(Kind.CANCEL)
        call = self.call("put", text="a")
        peer.echo()
        self.assert_text(call, "a")

    def test_a_broken_frame_ends_the_connection(self) -> None:
        start = Frame(Kind.REPLY, 1, b"x", flags=MORE, total=3)
        for *frames, why in [
            (Frame(77, 1), "kind 77"),
            (Frame(Kind.REQUEST, 1), "kind 2"),
            (hello(), "kind 1"),
            (Frame(Kind.REPLY, 2), "never began"),
            (Frame(Kind.REPLY, 1, flags=16), "flags"),
            (Frame(Kind.REPLY, 1, bytes(30721)), "30721 bytes"),
            (Frame(Kind.REPLY, 1, b"\x09\x00", flags=8), "metadata"),
            (Frame(Kind.ERROR, 1), "status 0"),
            (Frame(Kind.END, 1), "without a reply"),
            (Frame(Kind.ITEM, 1), "single reply"),
            (Frame(Kind.CREDIT, 1), "takes no stream"),
        ]:
            self.assert_breaks("get", frames, why)
        for rest in b"x", b"xxx":
            self.assert_breaks("get", [start, Frame(Kind.REPLY, 1, rest)], "add up")

    def assert_breaks(self, method: str, frames: list[Frame], why: str) -> None:
        call, peer = self.call(method), self.accept()
        peer.read()
        peer.send(*frames)
        self.assert_fails(call, cell.UnavailableError, f"broke the protocol: .*{why}")

    def test_another_version_is_refused(self) -> None:
        call = self.call("get")
        self.accept(version=2)
        self.assert_fails(call, cell.UnavailableError, "version 2")

    def test_an_upload_waits_for_credit_and_stops_at_the_answer(self) -> None:
        call, peer = self.call("upload", itertools.repeat(Note())), self.accept(window=1)
        peer.expect(Kind.REQUEST)
        peer.expect(Kind.ITEM)
        peer.send(Frame(Kind.CREDIT, 1, code=32))
        peer.expect(Kind.ITEM)
        peer.send(Frame(Kind.REPLY, 1, note("enough")))
        self.assert_text(call, "enough")
        self.call("close").result(PATIENCE_S)
        peer.expect_close()

    def test_an_exception_of_the_requests_cancels_the_call(self) -> None:
        def requests() -> Iterator[Note]:
            yield Note()
            raise LookupError

        peer = None
        for method in "upload", "chat":
            call, peer = self.call(method, requests()), peer or self.accept()
            for kind in Kind.REQUEST, Kind.ITEM, Kind.CANCEL:
                peer.expect(kind)
            self.assert_fails(call, LookupError)

    def test_close_cancels_calls(self) -> None:
        call, peer = self.call("download"), self.accept()
        peer.read()
        self.call("close").result(PATIENCE_S)
        self.assert_fails(call, cell.CancelledError)
        peer.expect_close()

    def test_a_field_named_like_an_option_gets_an_underscore(self) -> None:
        call = self.call("put", timeout_=7)
        self.accept().echo()
        self.assertEqual(call.result(PATIENCE_S).timeout, 7)

    def test_wrong_arguments_are_named(self) -> None:
        self.assert_fails(self.call("put", text=1), TypeError, "Note.text: expected str, got int")
        self.assert_fails(self.call("put", "a"), TypeError, "Put: expected Note, got str")
        self.assert_fails(self.call("put", Note(), text="a"), TypeError, "both .* 'text'")
        self.assert_fails(self.call("put", timeout="1"), TypeError, "timeout")
        self.assert_fails(self.call("put", timeout=math.nan), ValueError, "timeout")
        self.assert_fails(self.call("put", metadata={}), TypeError, "metadata")
        self.assertRaisesRegex(ValueError, "not a cell's name", self.client_class, "../a")


class Async(Blocking):
    client_class = AsyncSampleClient

    def setUp(self) -> None:
        self.loop = asyncio.new_event_loop()
        self.addCleanup(self.loop.close)
        self.addCleanup(spawn(self.loop.run_forever).result, PATIENCE_S)
        self.addCleanup(self.loop.call_soon_threadsafe, self.loop.stop)
        super().setUp()

    def call(self, method: str, *args: object, **keywords: object) -> Future[Any]:
        async def run() -> object:
            result = getattr(self.client, method)(*args, **keywords)
            if isinstance(result, cell.AsyncStream):
                return [response async for response in result]
            return await result

        return asyncio.run_coroutine_threadsafe(run(), self.loop)

    def test_a_client_outlives_its_loop(self) -> None:
        peers = []
        for text in "ab":
            call = spawn(asyncio.run, self.client.put(text=text))
            peers.append(self.accept())
            peers[-1].echo()
            self.assert_text(call, text)
        peers[0].expect_close()
