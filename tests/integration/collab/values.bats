#!/usr/bin/env bats
# The clients' values, beside y-websocket's own server: cell-collab(8).

load talks

setup_file() { talks_start; }
teardown_file() { node_stop; }

@test "generated values come back as from y-websocket's server" {
	local judges=$CELL_BUILD/real/collab-values
	skip_if_sanitized
	# This is its last release for Yjs 13.
	judges_install "$judges" @y/websocket-server@0.1.1
	cd "$BATS_TEST_TMPDIR"
	node "$judges/collab/values.mjs" "$url"
}
