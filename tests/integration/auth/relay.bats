#!/usr/bin/env bats
# A user's way from the front door of node 1, through front on node 1, to middle and back on node 2.

load club
load "$CELL_TOP/tests/lib/mesh"

setup_file() { club_build; }
teardown() {
	exec 4>&-
	mesh_stop
}

at() { export dir=${home[$1]} CELL_RUNDIR=${home[$1]}/run CELL_STATEDIR=${home[$1]}/state; }

# relay NAME NEXT [FLAG...]: build and start it
relay() {
	MANIFEST='[serves]\nremote = */*'
	[ -z "$2" ] || MANIFEST+="\n[uses]\n$2 = app ticket\n[sandbox]\nenv = NEXT=$2"
	http_build "$1" "$BATS_TEST_DIRNAME/relay.c" "${@:3}"
	cell -q run "$dir/$1"
}

# chat TOKEN: open a WebSocket. Descriptor 4 writes to it, and $heard has what comes.
chat() {
	heard=$(mktemp -p "$BATS_TEST_TMPDIR")
	mkfifo "$heard.in"
	python3 "$BATS_TEST_DIRNAME/chat.py" "$url" "$1" <"$heard.in" >"$heard" 3>&- &
	exec 4>"$heard.in"
}
is_known_as() {
	local n
	n=$(wc -l <"$heard")
	echo '{}' >&4
	until_so 30 has_lines "$heard" $((n + 1))
	[ "$(tail -1 "$heard" | jq -r .text)" = "middle>back>$1" ] || { cat "$heard"; return 1; }
}

has_expired() { refuses 'has ended' renew "$1" >/dev/null; }

@test "the user arrives through three cells on two nodes, until the other node revokes it" {
	skip_if_sanitized
	mesh_start 2
	at 2
	club_run
	relay back ''
	relay middle back
	at 1
	auth_conf '[auth]\nticket-life = 3s'
	club_run
	relay front middle -DFRONT
	until_so 30 cell discover middle
	url=$(cell http address)
	until_so 30 prints 200 http_code /auth/jwks.json
	token=$(token_of 7)
	chat "$token"
	is_known_as club:7

	# The stream outlasts its first ticket.
	until_so 30 has_expired "$(trade "$token")"
	is_known_as club:7

	# With tickets of five minutes, only a push can end the next stream in time.
	auth_conf ''
	cell -q retire auth
	until_so 30 grep -q close "$heard"
	[ "$(tail -1 "$heard")" != 'close 4401' ]
	chat "$token"
	is_known_as club:7
	mesh_on 2 cell -q run auth
	mesh_on 2 ban 7
	until_so 30 grep -q close "$heard"
	[ "$(tail -1 "$heard")" = 'close 4401' ]
	[ "$(http_code /chat -H "Authorization: Bearer $token")" = 401 ]
	chat "$(token_of 7)"
	is_known_as club:7
}
