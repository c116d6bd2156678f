#!/usr/bin/env bats
# The messages and syncs that reads and commits cost. Each bound holds on a busy machine, too.
# shellcheck disable=SC2154 # variables of the helpers

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/journal"
load "$CELL_TOP/tests/lib/wakeups"

teardown() { if [ ${#cores[@]} -eq 0 ]; then node_stop; else mesh_stop; fi; }

# rounds_of I: how many reads the leader of $log has asked the others about, as member I hears it
rounds_of() {
	mesh_on "$1" cell spy --json -m Exchange -n 40 consensus |
		jq -s "[.. | objects | select(.group == \"$log\") | .round // 0 | tonumber] | max"
}

@test "a follower's read needs no round of the leader, but a leader's does" {
	mesh_start 3
	consensus_set 'election-timeout = 5s'
	consensus_start 3
	log=$(ask 1 open '"name": "orders"' | jq -r .log)
	read -r term last < <(ask 2 lead "\"log\": $log" | jq -r '.term + " " + .last')
	ask 2 append "\"log\": $log, \"term\": $term, \"previous\": $last"
	before=$(rounds_of 3)
	for i in 1 3 1 3; do
		[ "$(ask $i barrier "\"log\": $log" | jq -r .index)" = $((last + 1)) ]
	done
	[ "$(rounds_of 3)" = "$before" ]

	# A caller cannot speak for a member.
	id=$(consensus_on 2 members --json | jq -r ".members[] | select(.node == \"${name[1]}\") | .id")
	ask 2 barrier "\"log\": $log, \"member\": \"$id\", \"term\": $term"
	[ "$(rounds_of 3)" = $((before + 1)) ]
}

is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$(node_pids consensus)"/task/*/status; }

@test "a commit index gets a sync of its own only after a heartbeat without one" {
	node_start
	consensus_start_alone
	cell -q consensus put key 0
	strace -f -qq -e trace=pwritev -o "$dir/syncs" -p "$(node_pids consensus)" 3>&- &
	tracer=$!
	until_so 20 is_traced
	now_read
	began_us=$now_us
	for i in $(seq 60); do
		cell -q consensus put key "$i"
	done
	kill "$tracer"
	wait "$tracer" || true
	now_read
	syncs=$(grep -c 'pwritev(' "$dir/syncs")
	[ "$syncs" -ge 60 ]
	[ "$syncs" -le $((60 + 2 + (now_us - began_us) / 100000)) ]
}

# is_calm PID: during 2 s, it wakes at most 70 times a second
is_calm() {
	local before began_us
	now_read
	began_us=$now_us before=$(sleeps "$1")
	until_so 2 false || now_read
	[ $(($(sleeps "$1") - before)) -le $((70 * (now_us - began_us) / 1000000)) ]
}

# A stalled link counts as lossy for 10 s, so one calm span is enough.
@test "an idle follower's gateway wakes for a heartbeat and its reply, and for little else" {
	mesh_start 3
	consensus_set 'election-timeout = 2s'
	consensus_start 3
	follower=$(($(consensus_leader) % 3 + 1))
	until_so 90 is_calm "$(mesh_on $follower node_pids gateway)"
}
