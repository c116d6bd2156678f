#!/usr/bin/env bats
# cellcore executes itself in place, and nobody notices.

load "$CELL_TOP/tests/lib/node"

setup() { node_start; }
teardown() { node_stop; }

# answered METHOD: how many of its calls greeter has
answered() {
	cell call greeter stats |
		jq -r "[.methods[] | select(.method | endswith(\"/$1\")) | .calls // \"0\" | tonumber] | add"
}

# more N: wait until so many more calls of each kind were answered
more() {
	local method until_n
	for method in Ping Greet; do
		until_n=$(($(answered $method) + $1))
		until [ "$(answered $method)" -ge "$until_n" ]; do kill -0 "$inside" "$outside"; sleep 0.02; done
	done
}

@test "upgrades under load and loses no call" {
	cell -q run greeter
	cell -q run pinger
	greeter=$(node_pids greeter)
	cell pinger --once --rate 500 --duration 0 --json greeter >"$dir/inside" 3>&- &
	inside=$!
	cell pinger --from-here --method greet --once --rate 500 --duration 0 --json greeter >"$dir/outside" 3>&- &
	outside=$!
	for generation in 1 2 3 4 5; do
		more 150
		run -0 cell upgrade --json
		[ "$(jq -r '"\(.pid) \(.generation)"' <<<"$output")" = "$core $generation" ]
		# Who comes after it is served as before.
		[ "$(cell greeter Ada)" = "Hello, Ada!" ]
	done
	more 150
	kill -INT "$inside" "$outside"
	wait "$inside"
	wait "$outside"
	[ "$(jq '.ok == .sent and .failed == 0 and .ok >= 900' "$dir/inside" "$dir/outside" | paste -sd' ')" = "true true" ]
	[ "$(node_pids greeter)" = "$greeter" ]
	[ "$(cell ps greeter --json | jq '.instances[0].restarts')" -eq 0 ]
}

@test "tells what happened, and what it cannot execute" {
	run -0 cell upgrade "$CELL_BUILD/bin/cellcore"
	[[ $output == "cell upgrade: test"*" goes on with cellcore "*" (pid $core, executed in place 1 time)" ]]
	run -1 cell upgrade /bin/true
	[[ $output == *"/true cannot take over: it is not a cellcore, or not a compatible one"* ]]
	run -3 cell upgrade "$dir/cellcore"
	[[ $output == *"no program at '$dir/cellcore': No such file or directory"* ]]
	: >"$dir/text"
	run -3 cell upgrade "$dir/text"
	run cell upgrade --json
	[ "$(jq .generation <<<"$output")" -eq 2 ]
	run -2 cell upgrade one two
}

@test "is refused if the new program could not read node.conf" {
	cell -q run greeter
	greeter=$(node_pids greeter)
	echo 'lgo = log' >>"$CELL_RUNDIR/node.conf"
	run -1 cell upgrade
	[[ $output == *"cannot take over: "*"node.conf:3:1: unknown key 'lgo'"* ]]
	[ "$(node_pids greeter)" = "$greeter" ]
}

@test "pings systemd's watchdog at once after an upgrade" {
	kill "$core" && wait "$core"
	python3 -u -c 'import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
s.settimeout(30)
for _ in range(4): print(s.recv(99).decode())' "$dir/notify" >"$dir/heard" 3>&- &
	listener=$!
	until_so 60 test -S "$dir/notify"
	NOTIFY_SOCKET=$dir/notify WATCHDOG_USEC=600000000 node_run
	cell -q upgrade
	wait "$listener"
	[ "$(paste -sd' ' "$dir/heard")" = 'READY=1 WATCHDOG=1 READY=1 WATCHDOG=1' ]
}

@test "a reload starts new boot cells, and an earlier folder overrides a known manifest" {
	cell -q run greeter
	cell -q retire greeter
	mkdir "$dir/local"
	printf '[cell]\nexec = %s\nstart = boot\n' "$CELL_BUILD/cells/greeter/greeter" >"$dir/local/greeter.cell"
	echo "cells = $dir/local:$CELL_BUILD/cells" >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	until [ -n "$(node_pids greeter)" ]; do kill -0 "$core"; sleep 0.02; done
}
