#!/usr/bin/env bats
# Marks in schemas, and secrets: see cell-marks(7).

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/tap"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start "log = log"
	cell -q run macro
	project_enter "$dir/app"
}

teardown() { node_stop; }

# serve NAME: compile NAME.c, and run it
serve() {
	printf '[cell]\nname = %s\nexec = %s\n[uses]\ncelldb = app macro\n' "$1" "$1" >"$1.cell"
	cellc $flags --start -o "$1" "$1.c" $main $libs
	cell -q run "$1.cell"
}

@test "a secret is in no spy, log or error: nested, in streams, in fragments and in rows" {
	cp "$BATS_TEST_DIRNAME/marks/vault.c" .
	serve vault
	run -0 cell describe vault
	[[ $output == *'string password = 2 [(cell.secret) = true];'* ]]
	[[ $output == *'string iban = 2 [(cell.secret) = true];'* ]]

	login='{"user":"ada","password":"MARKER","pin":"4711","home":{"street":"MARKER"},'
	login+='"cards":[{"number":"MARKER","bank":"plain"}]}'
	tap_begin vault
	[ "$(cell call vault echo "$login" | jq_in_order -c .)" = "$login" ]
	printf '%s\n' "$login" "$login" | cell call vault echo_all >/dev/null
	cell call --one-way vault echo "$login"
	printf '{"user": "big", "password": "%s"}' "$(printf 'MARKER%.0s' {1..20000})" >large
	cell call vault echo @large >/dev/null
	cell call vault create_account '{"id": 1, "iban": "MARKER"}' >/dev/null
	cell call vault create_session '{"id": "MARKER-1", "token": "MARKER"}' >/dev/null
	run ! cell call vault create_session '{"id": "MARKER-2", "token": "MARKER"}'
	[[ $output == *'session with id (secret): another session has token (secret)' ]]
	run ! cell call vault get_session '{"id": "MARKER-3"}'
	[[ $output == *'no session with id (secret)' ]]
	run ! cell call vault create_session '{"id": "4", "token": "MARKER"}'
	run ! cell call vault create_session '{"id": "5", "token": "MARKER-short"}'
	[[ $output == *'token is (secret)' ]]
	run ! cell call vault echo '{"pin": "MARKER"}'
	[[ $output == *'pin: the secret value is not valid'* ]]
	tap_end vault 'token is'
	[ "$(grep -ac MARKER bodies spied)" = $'bodies:0\nspied:0' ]
	[ "$(grep -ao plain bodies | wc -l)" -ge 7 ]
	run ! grep -aqP '\x18\xe7\x24' bodies
	[ "$(jq_in_order -c 'select(.kind == "item") | .item' spied | grep -m1 ada)" = \
		'{"user":"ada","password":"(secret)","home":"(secret)","cards":[{"number":"(secret)","bank":"plain"}]}' ]

	tap_begin celldb
	cell call vault create_account '{"id": 2, "iban": "MARKER"}' >/dev/null
	cell call vault create_note '{"id": 1, "text": "plain"}' >/dev/null
	cell call vault list_account | grep -q MARKER
	cell call vault get_session '{"id": "MARKER-1"}' | grep -q MARKER
	cell call vault get_note '{"id": 1}' >/dev/null
	tap_end celldb 'Get.*note'
	[ "$(grep -ac MARKER bodies)" = 0 ]
	[ "$(grep -ao plain bodies | wc -l)" -ge 2 ]
	cell logs >logged
	run ! grep MARKER logged
}
