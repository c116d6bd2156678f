#!/usr/bin/env bats
# db::query on a cluster. Node 4 has no copy of any table.

load "$CELL_TOP/tests/lib/replicas"
load replicas/hall

teardown() { replicas_stop; }

@test "queries work on members and elsewhere, and without a majority fail as gets do" {
	replicas_start 3 4
	db_on 1 -q shards 2
	replicas_build "$(hall_source)"
	hall_forms mesh_on 4 ./hall
	for i in 2 4; do
		mesh_on $i ./hall fill
		[ "$(mesh_on $i ./hall mixed)" = '2001 2001001 2' ]
	done
	hall_races mesh_on 4 ./hall raft
	anywhere() { mesh_on $((BASHPID % 4 + 1)) "$@"; }
	hall_limit anywhere ./hall raft

	mesh_kill 1
	mesh_kill 3
	for words in '2 ./hall raft count 70' '2 ./hall sharded count 70' '4 ./hall mixed'; do
		# shellcheck disable=SC2086 # several
		run -4 mesh_on $words
		[[ $output = *majority* ]]
	done
	[ "$(mesh_on 2 ./hall gossip count 100)" -eq 1 ]
	[ "$(db_on 2 sql --json 'SELECT count(*) n FROM gossip WHERE room = 100')" = '{"n":1}' ]
	run -4 db_on 2 sql 'SELECT count(*) FROM raft'
	[[ $output = *majority* ]]
}
