#!/usr/bin/env bats
# cellcore and peers without rings: connect.sock, and `no_rings` in Ready.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() {
	if [ -n "${cores[1]:-}" ]; then mesh_stop; else node_stop; fi
}

# frames: the program on stdin, behind a few helpers
frames() {
	cat <<-'E'
		#!/usr/bin/python3
		import functools, os, socket, struct, subprocess
		HEADER = struct.Struct("<IBBHQIIQ")

		def method(name):
		    return functools.reduce(lambda h, b: (h ^ b) * 0x01000193 % 2**32, name.encode(), 0x811C9DC5)

		def frame(kind, call, body, code=0):
		    return HEADER.pack(len(body), 0, kind, 0, call, code, len(body), 0) + body

		HELLO = frame(1, 0, struct.pack("<HIIIQQ", 1, 1 << 24, 1024, 1 << 18, 0, 0))

		def after_hello(peer):
		    file = peer.makefile("rb")
		    for _ in range(2):
		        length, _, _, _, call, code, _, _ = HEADER.unpack(file.read(32))
		        body = file.read(length)
		    return call, code, body

		def dial(name="connect.sock"):
		    peer = socket.socket(socket.AF_UNIX)
		    peer.connect(os.environ["CELL_RUNDIR"] + "/" + name)
		    return peer

		def expect(line, code, text, peer=None):
		    peer = peer or dial()
		    peer.sendall(line + HELLO + frame(2, 1, b"\x0a\x03Ada", method("cell.greeter.v1.Greeter/Greet")))
		    got = after_hello(peer)
		    assert got[1] == code and text in got[2], (line, got)
	E
	cat
}
client() { frames | python3 -; }

@test "connect.sock takes a cell's name, and says what is wrong with one" {
	node_start
	client <<-'E'
		expect(b"greeter\n", 0, b"Hello, Ada!")
		expect(b"greter\n", 5, b"did you mean 'greeter'?")
		expect(b"greeter@far\n", 14, b"no gateway")
		for line in b"", b"\n", b"../greeter\n", b"greeter@\n", b"greeter\0x\n", b"x" * 500:
		    expect(line, 3, b"CELL or CELL@NODE")
	E
}

@test "half a name outlives an upgrade of the node" {
	node_start
	client <<-'E'
		peer = dial()
		peer.sendall(b"gree")
		expect(b"greeter\n", 0, b"Hello, Ada!")
		subprocess.run(["cell", "-q", "upgrade"], check=True)
		expect(b"ter\n", 0, b"Hello, Ada!", peer)
		expect(b"greeter\n", 0, b"Hello, Ada!")
	E
}

@test "a stream reaches a cell of another node" {
	conf[1]="passive = greeter"
	mesh_start 2
	mesh_on 1 client <<<"expect(b'greeter@${name[2]}\n', 0, b'Hello, Ada!')"
	until_so 10 mesh_finds 1 greeter 2
	mesh_on 1 client <<<"expect(b'', 0, b'Hello, Ada!', dial('cells/greeter.sock'))"
	[ -z "$(mesh_on 1 node_pids greeter)" ]
}

@test "a C caller gets a stream to an instance without rings, also after an upgrade" {
	cells=$BATS_TEST_TMPDIR/cells
	mkdir -p "$cells/greeter"
	printf '[cell]\ninit = yes\n' >"$cells/greeter/greeter.cell"
	frames >"$cells/greeter/greeter" <<-'E'
		control = socket.socket(fileno=3)
		control.setblocking(True)
		control.send(frame(2, 1, b"\x08\x01", method("cell.core.v1.Core/Hello")))
		control.send(frame(2, 2, b"\x28\x01", method("cell.core.v1.Core/Ready")))
		while True:
		    packet, fds, _, _ = socket.recv_fds(control, 8192, 4)
		    if not packet or HEADER.unpack(packet[:32])[5] == method("cell.core.v1.Instance/Drain"):
		        break
		    if fds:
		        [fd] = fds
		        peer = socket.socket(fileno=fd)
		        peer.setblocking(True)
		        peer.sendall(HELLO)
		        peer.sendall(frame(3, after_hello(peer)[0], b"\x0a\x08No rings"))
	E
	chmod 755 "$cells/greeter/greeter"
	node_start "cells = $cells"
	[ "$(cell greeter Ada)" = "No rings" ]
	cell -q upgrade
	[ "$(cell greeter Ada)" = "No rings" ]
}
