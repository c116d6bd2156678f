#!/usr/bin/env bats
# cell chaos between clients and a server that sends everything back.

load "$CELL_TOP/tests/lib/story"

wire() { /usr/bin/python3 "$CELL_TOP/tests/lib/wire.py" "$@"; }
tell() { cell chaos --tell "$dir/control" "$@"; }
# heard SECONDS: a line on descriptor 5 within so long, in $REPLY
heard() { read -r -t "$1" -u 5; }
# counted WHAT: of status, such as udp.in.lost
counted() { tell status | jq ".$1"; }

setup() {
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-proxy.XXXXXX")
	mkfifo "$dir/server.out" "$dir/proxy.out"
	/usr/bin/python3 "$CELL_TOP/tests/lib/wire.py" echo >"$dir/server.out" 3>&- &
	server=$!
	read -r target <"$dir/server.out"
}

teardown() {
	kill "$server" ${proxy:+"$proxy"}
	wait "$server" ${proxy:+"$proxy"} || true
	[ ! -e "$dir/control" ]
	rm -rf "$dir"
}

# proxy_start ARGUMENT...: $at is where it listens
proxy_start() {
	cell-chaos --to "$target" --control "$dir/control" --json "$@" >"$dir/proxy.out" 3>&- </dev/null &
	proxy=$!
	read -r announced <"$dir/proxy.out"
	at=$(jq -r .listen <<<"$announced")
}

@test "passes on, records it all, and what was recorded can be sent again" {
	proxy_start --record "$dir/pcap"
	[ "$(wire ask "$at" "a secret")" = "a secret" ]
	[ "$(wire stream "$at" 3000000)" = same ]
	[ "$(grep -c "a secret" "$dir/pcap")" -ge 1 ]
	[ "$(wire again "$dir/pcap" "$target")" -eq 1 ]
	[ "$(counted tcp.in.bytes)" -eq 3000000 ]
}

@test "a stream arrives whole, however bad the way" {
	proxy_start --delay 5ms --jitter 5ms --rate 50M --loss 20%
	[ "$(wire stream "$at" 1000000)" = same ]
}

@test "delay is there each way, and ends when told" {
	proxy_start delay in 100ms, delay out 50ms
	exec 5<>"/dev/tcp/${at/://}"
	before=${EPOCHREALTIME/./}
	echo there >&5
	read -r -u 5
	[ $((${EPOCHREALTIME/./} - before)) -ge 150000 ]
	tell delay 0
	echo back >&5
	heard 5
	[ "$REPLY" = back ]
	exec 5>&-
}

@test "a cut is silence: datagrams are gone, streams go on after it" {
	proxy_start
	exec 5<>"/dev/tcp/${at/://}"
	echo one >&5
	heard 5
	tell cut
	echo two >&5
	heard 0.2 && return 1
	[ "$(wire ask "$at" anybody)" = silence ]
	tell heal
	heard 5
	[ "$REPLY" = two ]
	[ "$(wire ask "$at" anybody)" = anybody ]
	[ "$(counted udp.in.lost)" -eq 1 ]
	exec 5>&-
}

@test "one protocol or one client can be cut alone" {
	proxy_start cut udp
	[ "$(wire ask "$at" x)" = silence ]
	[ "$(wire stream "$at" 1000)" = same ]
	tell heal, cut 127.0.0.3
	[ "$(wire ask "$at" x 127.0.0.3)" = silence ]
	[ "$(wire ask "$at" x 127.0.0.2)" = x ]
}

@test "reset ends connections, and nothing new is refused" {
	proxy_start
	exec 5<>"/dev/tcp/${at/://}"
	echo one >&5
	heard 5
	tell reset
	heard 5 && return 1
	exec 5>&-
	[ "$(wire stream "$at" 1000)" = same ]
}

@test "says what is no order, and when nobody is there" {
	run -4 cell chaos --tell "$dir/control" cut
	proxy_start
	run -2 cell chaos --tell "$dir/control" loss tcp 1%
	[[ $output == *"applies only to UDP"* ]]
	run -2 timeout 5 cell chaos --tell "$dir/control"
	run -2 cell chaos --to nowhere
	run -2 timeout 5 cell chaos --to 127.0.0.1:99999
}
