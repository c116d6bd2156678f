#!/usr/bin/env bats
# What clients see when a leader ends, is silent, or is cut off. `make bench` has the times.
bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

teardown() { mesh_stop; }

lead() { until_so 20 consensus_on "$1" -q transfer "${name[$1]}"; }
follows_another() { mesh_on "$1" consensus_says ".leader != \"\" and .leader != \"${name[$2]}\""; }

@test "calls go on when the leader's node is killed or silent" {
	mesh_start 4
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	lead 1
	mesh_begin 4 cell consensus watch --after 1 --limit 2 step >"$BATS_TEST_TMPDIR/steps"
	watcher=$begun
	consensus_count_begin 4
	mesh_kill 1
	consensus_on 2 put --retry 0 step killed
	mesh_again 1
	consensus_wait 3

	lead 2
	pids=$(mesh_pids 2)
	kill -STOP $pids
	run consensus_on 4 put --retry 0 step silent
	kill -CONT $pids
	[ "$status" -eq 0 ]
	consensus_count_end 1 2 3
	wait "$watcher"
	[[ $(<"$BATS_TEST_TMPDIR/steps") == *killed*silent* ]]
}

@test "a leader that gets TERM hands over, and no call fails" {
	mesh_start 3
	# No time-out can bring the next leader.
	consensus_set 'election-timeout = 30s'
	consensus_start 3
	consensus_count_begin 1
	for i in 1 2; do
		lead $i
		kill "$(mesh_on $i node_pids consensus)"
		until_so 10 follows_another 3 $i
		consensus_wait 3
	done
	lead 3
	mesh_down 3
	until_so 10 follows_another 2 3
	consensus_count_end 1 2
}

@test "a follower answers heartbeats from its start, also in an idle cluster" {
	mesh_start 2
	# No time-out can wake the follower.
	consensus_set 'election-timeout = 60s'
	consensus_start 2
	mesh_on "$(consensus_leader)" timeout 20 cell spy --method exchange --count 50 consensus >/dev/null
}

@test "the minority refuses changes and reads, and still gives stale reads" {
	mesh_start_apart 3
	consensus_start 3
	lead 1
	consensus_on 1 put a old
	mesh_around 1 cut
	id=01900000-0000-7000-8000-000000000001
	run consensus_on 1 put --retry 0 --request $id b once
	[[ $status == [46] && $output == *"reaches no majority"* ]]
	run -4 consensus_on 1 put --retry 0 a lost
	[[ $output == *"not done: ${name[1]} reaches no majority"* ]]
	consensus_on 2 put a new
	run -4 consensus_on 1 get --retry 0 a
	consensus_holds 1 a old

	mesh_around 1 heal
	until_so 20 consensus_holds 1 a new
	consensus_on 1 put --request $id b once
	[ "$(consensus_on 1 get --json b | jq .version)" = 1 ]
}
