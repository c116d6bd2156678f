#!/usr/bin/env bats
# The WebSocket of collab::live, with the client of y-websocket.

load talks

setup_file() { talks_start; }
teardown_file() { node_stop; }

@test "clients get their rights, and bad input changes nothing" {
	local judges=$CELL_BUILD/real/collab-socket
	skip_if_sanitized
	judges_install "$judges"
	node "$judges/collab/node.mjs" "$url"
}
