#!/usr/bin/env bats
# One outbox in a raft table, whose program runs on two nodes.

load outbox/bank
load "$CELL_TOP/tests/lib/replicas"

setup() { replicas_start 3 3; }

teardown() {
	kill $tellers 2>/dev/null || true
	replicas_stop
}

@test "two nodes send in one order, and one sends what a lost node has left" {
	local i
	mesh_on 1 bank_start raft
	mesh_on 2 cell -q run "$dir/ledger"
	mesh_on 2 cell -q run "$dir/bank"
	for i in 1 2; do
		CELL_RUNDIR=${home[i]}/run "$dir/teller/teller" transfers "n$i" 60 3>&- &
		tellers+=" $!"
	done
	tellers_wait
	until_so 60 prints "120 0" mesh_on 2 books

	mesh_on 2 cell -q retire bank
	mesh_on 1 cell call ledger SetMood '{"status": 14}'
	mesh_on 1 transfer 13
	replicas_kill 1 node
	until_so 90 prints "133 0" mesh_on 2 books
}
