#!/usr/bin/env bats
# A deployed cell sheds old connections. That must not end the streams that http has on them.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/placer"

teardown() { node_stop; }

@test "events go on when their connection is shed" {
	skip_if_sanitized
	placer_start
	cd "$BATS_TEST_TMPDIR"
	http_build hello "$BATS_TEST_DIRNAME/door/ticks.c"
	bundle 1 "$dir/hello/hello"
	deploy '"shed_ms": 20' 1
	spawn 1
	url=$(cell http address)
	http_get '/ticks?n=70' -N >got 3>&- &
	follower=$!
	until_so 30 grep -q '"n":2}' got
	# Only a call sheds, and streams take four connections in turn.
	http_get '/ticks?n=1#[1-4]' >/dev/null
	wait "$follower"
	[ "$(grep -c '"n":' got)" -eq 70 ]
	grep -q '^event: end' got
}
