# The stories of programs on a port share these helpers.

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/http"

sources=$CELL_TOP/tests/integration/port

# service_write FOLDER PROGRAM LINE...: a cell of that Python program; the lines follow `exec`.
# $VARIABLES is its `env`.
service_write() {
	mkdir -p "$1"
	cp "$sources/${2%% *}" "$1"
	printf '%s\n' '[sandbox]' "files = ${2%% *}" "env = ${VARIABLES:-VERSION=1}" \
		'[cell]' "exec = /usr/bin/python3 $2" "${@:3}" >"$1/${1##*/}.cell"
	chmod -R a+rX "$1"
}

# seen FILTER PATH [CURL-OPTION...]: of the request, as server.py has got it
seen() { http_get "${@:2}" | jq -rc "$1"; }

# seen_header NAME PATH [CURL-OPTION...]: its values there
seen_header() { seen "[.headers[] | select(.[0] | test(\"$1\")) | .[1]] | join(\"|\")" "${@:2}"; }

# wire TEXT [LATER]: send bytes to the door, and LATER once it answers. Print all until it closes,
# or until LATER has come back.
# shellcheck disable=SC2154 # of tests/lib/http
wire() {
	/usr/bin/python3 - "${url##*:}" "$(printf '%b.' "$1")" "${2:-}" <<-'PYTHON'
		import socket, sys
		door = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=60)
		door.sendall(sys.argv[2][:-1].encode())
		later, said = sys.argv[3].encode(), door.recv(65536)
		door.sendall(later)
		while not (later and said.endswith(later)) and (piece := door.recv(65536)):
		    said += piece
		print(said.decode().replace("\r", ""))
	PYTHON
}

websocket_head='Host: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
websocket_head+='Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n'
