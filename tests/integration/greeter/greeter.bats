#!/usr/bin/env bats
# The smallest cell, and load on it: started on demand, retired, killed.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"

setup() { node_start; }
teardown() { node_stop; }

pids_of() { cell ps --json | jq -r ".. | objects | select(.cell? == \"$1\" and .pid > 0) | .pid"; }

# field NAME: of the pinger's report in $dir/report
field() { jq -r ".$1" "$dir/report"; }

# adds_up N: N calls were sent, and what became of each is known
adds_up() {
	[ "$(field sent)" -eq "$1" ]
	[ "$(field in_flight)" -eq 0 ]
	[ "$(field failed)" -eq "$(jq '[.outcomes[].count] | add // 0' "$dir/report")" ]
	[ "$(field sent)" -eq $(($(field ok) + $(field failed))) ]
}

@test "greets, started on demand" {
	run -0 cell greeter Ada
	[ "$output" = "Hello, Ada!" ]
	[ "$(pids_of greeter | wc -l)" -eq 1 ]
}

@test "greets all who are named, in one greeting" {
	run cell greeter Ada Grace Barbara
	[ "$output" = "Hello, Ada, Grace, Barbara!" ]
}

@test "streams many greetings, counted by the instance" {
	run -0 cell greeter --json -n 3 Ada
	[ "$(printf '%s\n' "$output" | jq -s -c 'map(.number)')" = "[1,2,3]" ]
	[ "$(cell greeter -n 20000 Ada | sort | uniq -c | awk '{ print $1 }')" -eq 20000 ]
}

@test "refuses no name and too long a name, and says why" {
	run -2 cell greeter ""
	[ "$output" = "cell greeter: a greeting needs a name" ]
	run -2 cell greeter "$(printf 'x%.0s' $(seq 257))"
	[[ $output == *"a name of 257 bytes, limit 256"* ]]
}

@test "refuses names that do not fit into one greeting" {
	name=$(printf 'x%.0s' $(seq 250))
	names=()
	for _ in $(seq 20); do names+=("$name"); done
	run -1 cell greeter "${names[@]}"
	[[ $output == *"do not fit into 4096 bytes"* ]]
}

@test "the pinger counts every call" {
	cell pinger --rate 2000 --duration 1s --json greeter >"$dir/report"
	adds_up 2000
	[ "$(field ok)" -eq 2000 ]
	[ "$(field latency_ns.min)" -le "$(field latency_ns.p50)" ]
	[ "$(field latency_ns.p50)" -le "$(field latency_ns.p99)" ]
	[ "$(field latency_ns.p99)" -le "$(field latency_ns.max)" ]
}

@test "a retired instance finishes its stream, while a new one takes new calls" {
	mkfifo "$dir/names"
	cell call greeter greet_each <"$dir/names" >"$dir/greetings" 3>&- &
	call=$!
	exec 9>"$dir/names"
	echo '{"name": "Ada"}' >&9
	until_so 50 grep -qs Ada "$dir/greetings"
	cell retire greeter 3>&- 9>&- &
	retire=$!
	is_draining() { cell ps greeter | grep -q draining; }
	until_so 50 is_draining
	[ "$(cell greeter --json Barbara | jq .number)" -eq 1 ]
	echo '{"name": "Grace"}' >&9
	exec 9>&-
	wait "$call"
	wait "$retire"
	[ "$(jq -r .number "$dir/greetings" | paste -sd' ')" = "1 2" ]
}

@test "retiring instances loses no call" {
	cell greeter Ada
	cell pinger --rate 1000 --duration 3s --once --json greeter >"$dir/report" &
	for _ in 1 2 3; do
		sleep 0.6
		cell retire greeter
	done
	wait $!
	adds_up 3000
	[ "$(field ok)" -eq 3000 ]
}

@test "killing an instance loses no idempotent call" {
	cell greeter Ada
	cell pinger --rate 1000 --duration 2s --json greeter >"$dir/report" &
	sleep 0.7
	pids_of greeter | xargs kill -9
	wait $!
	adds_up 2000
	[ "$(field ok)" -eq 2000 ]
}

@test "killing an instance fails at most what it had taken" {
	cell greeter Ada
	cell pinger -c 16 --duration 2s --once --json greeter >"$dir/report" &
	sleep 0.7
	pids_of greeter | xargs kill -9
	wait $! || true
	adds_up "$(field sent)"
	[ "$(field failed)" -le 16 ]
	[ "$(jq -r '[.outcomes[].status] | unique | join(" ")' "$dir/report")" != INTERNAL ]
}

@test "the pinger may call only whom its manifest lists" {
	run -1 cell pinger --duration 50ms --json pinger
	printf '%s\n' "$output" >"$dir/report"
	[ "$(field 'outcomes[0].status')" = PERMISSION_DENIED ]
	[[ $(field 'outcomes[0].text') == *'has no [uses] pinger'* ]]
}

@test "an interrupted pinger reports what it did" {
	cell pinger --rate 100 --duration 0 --json greeter >"$dir/report" &
	pinger=$!
	sleep 1
	kill -INT "$pinger"
	wait "$pinger"
	adds_up "$(field sent)"
	[ "$(field ok)" -gt 0 ]
}

@test "the pinger calls from its own command, too" {
	cell pinger --from-here -c 8 --method greet --size 10 --duration 300ms --json greeter >"$dir/report"
	adds_up "$(field sent)"
	[ "$(field failed)" -eq 0 ]
	[ -z "$(pids_of pinger)" ]
}
