"""client.py CASE URL: what curl cannot send to http_echo."""

import base64
import contextlib
import gzip
import hashlib
import os
import resource
import select
import signal
import socket
import ssl
import struct
import sys

PORT = int(sys.argv[2].rsplit(":", 1)[1])
GET = b"GET / HTTP/1.1\r\nHost: x\r\n"
POST = b"POST / HTTP/1.1\r\nHost: x\r\n"
CHUNKED = POST + b"Transfer-Encoding: chunked\r\n\r\n"


def connect(first: bytes = b"") -> socket.socket:
    sock = socket.create_connection(("127.0.0.1", PORT), timeout=60)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.sendall(first)
    return sock


def take(sock: socket.socket, size: int) -> bytes:
    got = b""
    while len(got) < size and (more := sock.recv(size - len(got))):
        got += more
    return got


def rest(sock: socket.socket) -> bytes:
    return take(sock, 1 << 24)


def head(sock: socket.socket) -> bytes:
    got = b""
    while not got.endswith(b"\r\n\r\n") and (more := sock.recv(1)):
        got += more
    return got


def with_body(body: bytes, header: bytes = b"") -> bytes:
    return POST + header + b"Connection: close\r\nContent-Length: %d\r\n\r\n" % len(body) + body


def bad_input() -> None:
    packed = b"Content-Encoding: gzip\r\n"
    for status, request in [
        (400, POST + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab"),
        (400, POST + b"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        (400, POST + b"Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n0\r\n\r\n"),
        (400, POST + b"Transfer-Encoding: gzip\r\n\r\n"),
        (400, POST + b"Content-Length: -1\r\n\r\n"),
        (400, POST + b"Content-Length : 1\r\n\r\na"),
        (400, GET + b"A: b\rC: d\r\n\r\n"),
        (400, GET + b"A:\rC: d\r\n\r\n"),
        (400, GET + b"A: b\nC: d\r\n\r\n"),
        (400, GET + b"A: b\r\n\n"),
        (400, GET + b"A: b\r\n c\r\n\r\n"),
        (400, GET + b"A: b\0c\r\n\r\n"),
        (400, GET + b": b\r\n\r\n"),
        (400, GET + b"Host: y\r\nConnection: close\r\n\r\n"),
        (400, b"GET / HTTP/1.1\nHost: x\n\n"),
        (400, b"GET / HTTP/1.1\r\nConnection: close\r\n\r\n"),
        (400, b"GET /\r\n\r\n"),
        (400, b"CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n"),
        (400, CHUNKED + b"1\na\r\n0\r\n\r\n"),
        (400, CHUNKED + b"1\r\nab\r\n0\r\n\r\n"),
        (400, CHUNKED + b"1;a\nb\r\nc\r\n0\r\n\r\n"),
        (400, CHUNKED + b"f" * 17 + b"\r\n"),
        (431, GET + b"A: " + b"b" * 40000),
        (431, GET + b"Connection: close\r\n" + b"A: b\r\n" * 200 + b"\r\n"),
        (413, POST + b"Content-Length: 5000000\r\nExpect: 100-continue\r\n\r\n"),
        (413, CHUNKED + b"500000\r\n" + bytes(0x500000)),
        (413, with_body(gzip.compress(bytes(5 << 20)), packed)),
        (400, with_body(gzip.compress(b"cut short")[:-3], packed)),
        (400, with_body(b"not gzip", packed)),
        (415, with_body(b"a", b"Content-Encoding: br\r\n")),
    ]:
        got = rest(connect(request))
        assert got.startswith(b"HTTP/1.1 %d " % status), (request[:99], got)
        assert got.count(b"HTTP/1.1 ") == 1, (request[:99], got)
    assert rest(connect(b"\x16\x03\x01 hello")) == b""
    two = gzip.compress(b"one ") + gzip.compress(b"two")
    assert rest(connect(with_body(two, packed))).endswith(b"\r\n\r\none two")


def pipeline() -> None:
    requests = (
        GET + b"\r\n"
        + b"HEAD /pieces?3 HTTP/1.1\r\nHost: x\r\n\r\n"
        + CHUNKED + b"2;a=b\r\nab\r\n1\r\nc\r\n0\r\nTrailer: 1\r\n\r\n"
        + b"GET http://y:1/who?q HTTP/1.0\r\nEmpty:\r\nWide: \t a b \r\n\r\n"
    )  # fmt: skip
    for step in (len(requests), 1):
        sock = connect()
        for at in range(0, len(requests), step):
            sock.sendall(requests[at : at + step])
        bodies = [reply.split(b"\r\n\r\n")[1] for reply in rest(sock).split(b"HTTP/1.1 200")[1:]]
        last = b"127.0.0.1 GET http y:1 /who ?q\nempty=;\nwide=a b;\nhost=y:1;\n"
        assert bodies == [b"hello", b"", b"abc", last], bodies
    sock = connect(POST + b"Expect: 100-continue\r\nContent-Length: 2\r\n\r\n")
    assert head(sock).startswith(b"HTTP/1.1 100 ")
    sock.sendall(b"ok")
    assert head(sock).startswith(b"HTTP/1.1 200 ")


def frame(kind: int, flags: int, stream: int, body: bytes = b"") -> bytes:
    return struct.pack(">I", len(body))[1:] + struct.pack(">BBI", kind, flags, stream) + body


def request2(stream: int, path: bytes) -> bytes:
    return frame(1, 5, stream, b"\x82\x86\x01\x01x\x04" + bytes([len(path)]) + path)


def connect2(frames: bytes) -> socket.socket:
    return connect(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0) + frames)


def until_frame(sock: socket.socket, wanted: int) -> bytes:
    while True:
        size, kind = struct.unpack(">IB4x1x", b"\0" + take(sock, 9))
        body = take(sock, size)
        if kind == wanted:
            return body


def resets() -> None:
    cancel = struct.pack(">I", 8)
    pairs = (request2(n, b"/events") + frame(3, 0, n, cancel) for n in range(1, 4000, 2))
    until_frame(connect2(b"".join(pairs)), 7)
    many = b"".join(request2(n, b"/events") for n in range(1, 2 * 129, 2))
    assert until_frame(connect2(many), 3) == struct.pack(">I", 7)


def slow() -> None:
    silent, idle = connect(), connect(GET + b"\r\n")
    closed_window = connect2(request2(1, b"/pieces?1000"))
    deaf = connect(b"GET /pieces?9999999 HTTP/1.1\r\nHost: x\r\n\r\n")
    body = connect(POST + b"Content-Length: 9999\r\n\r\n")
    dripping = [connect(GET + b"A: "), body]
    while dripping:
        for sock in select.select(dripping, [], [], 0.25)[0]:
            dripping.remove(sock)
            assert sock is not body or head(sock).startswith(b"HTTP/1.1 408 ")
        for sock in dripping:
            with contextlib.suppress(ConnectionError):
                sock.sendall(b"a")
    assert rest(silent) == b""
    assert rest(idle).endswith(b"hello")
    until_frame(closed_window, 3)
    poll = select.poll()
    poll.register(deaf, select.POLLRDHUP)
    assert poll.poll(60000)


def websocket_open(origin: bytes = b"http://x") -> tuple[socket.socket, bytes]:
    key = base64.b64encode(os.urandom(16))
    sock = connect(
        b"GET /talk HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: WebSocket\r\n"
        b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s\r\nOrigin: %s\r\n\r\n" % (key, origin)
    )
    got = head(sock)
    answer = hashlib.sha1(key + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()
    assert (b" 101 " in got) == (base64.b64encode(answer) in got), got
    return sock, got


def masked(first: int, body: bytes) -> bytes:
    return bytes([first, 0x80 | len(body), 0, 0, 0, 0]) + body


def websocket() -> None:
    sock = websocket_open()[0]
    sock.sendall(masked(0x01, b"a") + masked(0x89, b"p") + masked(0x80, b"b"))
    assert take(sock, 7) == b"\x8a\x01p\x81\x02ab"
    size = struct.pack(">Q", 1 << 20)
    sock.sendall(b"\x82\xff" + size + bytes(4 + (1 << 20)))
    assert take(sock, 10 + (1 << 20)) == b"\x82\x7f" + size + bytes(1 << 20)
    for code, sent in [
        (1000, masked(0x88, b"\x03\xe8")),
        (1007, masked(0x81, b"\xff")),
        (1002, b"\x81\x01a"),
        (1009, b"\x82\xff" + struct.pack(">Q", 1 << 30) + bytes(5)),
    ]:
        sock = websocket_open()[0]
        sock.sendall(sent)
        got = rest(sock)
        assert got[:1] + got[2:4] == struct.pack(">BH", 0x88, code), (code, got)
    assert b" 403 " in websocket_open(b"http://other")[1]


def full() -> None:
    held = [connect(GET + b"\r\n") for _ in range(2)]
    assert all(head(sock).startswith(b"HTTP/1.1 200 ") for sock in held)
    assert rest(connect()) == b""


def hoard() -> None:
    """Ask for 1 GiB of replies, and give them no window."""
    sock = connect2(b"".join(request2(n, b"/large") for n in range(1, 256, 2)))
    for _ in range(128):
        until_frame(sock, 1)
    assert head(connect(GET + b"\r\n")).startswith(b"HTTP/1.1 503 ")


def idle() -> None:
    """Hold argv[3] connections, each of which has had a request."""
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    held = []
    for _ in range(int(sys.argv[3])):
        held.append(connect(GET + b"\r\n"))
        assert held[-1].recv(999).endswith(b"hello")


def drain() -> None:
    """Stop the instance argv[3]. Another has the port once a line comes on stdin."""
    upload = connect(POST + b"Expect: 100-continue\r\nContent-Length: 4\r\n\r\n")
    events, kept = connect(b"GET /events HTTP/1.1\r\nHost: x\r\n\r\n"), connect(GET + b"\r\n")
    assert head(upload) and head(events) and head(kept) and take(kept, 5)
    talk, second = websocket_open()[0], connect2(request2(1, b"/"))
    assert until_frame(second, 0) == b"hello"
    print("connected", flush=True)
    sys.stdin.readline()
    pid = int(sys.argv[3])
    os.kill(pid, signal.SIGSTOP)
    os.kill(pid, signal.SIGTERM)
    # More wait in its queue than it accepts in one turn.
    queued = [connect(with_body(b"sent")) for _ in range(400)]
    kept.sendall(with_body(b"sent"))
    second.sendall(request2(3, b"/"))
    os.kill(pid, signal.SIGCONT)
    assert all(rest(sock).endswith(b"sent") for sock in queued + [kept])
    got = rest(second)
    assert b"hello" in got and got.endswith(frame(7, 0, 0, struct.pack(">II", 3, 0))), got
    assert rest(talk) == b"\x88\x02\x03\xe9"
    assert rest(events) == b"0\r\n\r\n"
    upload.sendall(b"late")
    assert rest(upload).endswith(b"late")


class Sealed:
    """A client of TLS that chooses how its records are cut into segments."""

    def __init__(self) -> None:
        self.sock, self.incoming, self.outgoing = connect(), ssl.MemoryBIO(), ssl.MemoryBIO()
        context = ssl.create_default_context(cafile="tls/a/fullchain.pem")
        self.tls = context.wrap_bio(self.incoming, self.outgoing, server_hostname="a.test")
        self.complete(self.tls.do_handshake)

    def complete(self, step):
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                return step()
            self.sock.sendall(self.outgoing.read())
            self.incoming.write(more := self.sock.recv(65536))
            assert more

    def records(self, *texts: bytes) -> bytes:
        for text in texts:
            self.tls.write(text)
        return self.outgoing.read()

    def expect(self, text: bytes, count: int) -> None:
        got = b""
        while got.count(text) < count:
            got += self.complete(lambda: self.tls.read(65536))


def records() -> None:
    client = Sealed()
    # The end of the handshake and many records come together, and then nothing more.
    client.sock.sendall(client.records(*[GET, b"\r\n"] * 20))
    client.expect(b"hello", 20)
    both = client.records(GET + b"\r\n", GET + b"\r\n")
    for part in both[:-3], both[-3:]:
        client.sock.sendall(part)
        client.expect(b"hello", 1)
    # The client says goodbye, or sends rubbish, and keeps its socket open.
    client.tls.write(GET + b"\r\n")
    with contextlib.suppress(ssl.SSLWantReadError):
        client.tls.unwrap()
    client.sock.sendall(client.outgoing.read())
    rest(client.sock)
    client = Sealed()
    client.sock.sendall(client.records(GET + b"\r\n") + b"\x17\x03\x03\x00\x20" + bytes(32))
    rest(client.sock)


globals()[sys.argv[1]]()
