#!/usr/bin/env bats
# One db::exec over many rows of a raft table. Node 4 has no copy.
# At full size: EXEC_ROWS=100000.

load "$CELL_TOP/tests/lib/replicas"
load exec/feeds

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

teardown() { replicas_stop; }

leader_kill() {
	local leader

	leader=$(replicas_leader)
	replicas_kill "$leader" celldb
	replicas_revive "$leader" celldb
}

@test "raft rows change whole or not at all while leaders are killed" {
	rows=${EXEC_ROWS:-10000}
	replicas_start 3 4
	feeds_source db 'replicate = "raft"'
	replicas_build feeds.c
	mesh_on 4 ./feeds fill 1 "$rows" 10
	[ "$(mesh_on 4 ./feeds mark-and-count)" = "$rows" ]
	mesh_on 4 marks_survive "$rows" "${EXEC_KILLS:-2}" leader_kill
	db_on 1 verify
}
