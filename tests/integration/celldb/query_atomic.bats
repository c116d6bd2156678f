#!/usr/bin/env bats
# db::query inside transactions, and on tables of every mode, on a lone node.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load replicas/hall

setup() {
	compile_setup
	node_start
	cell -q run celldb
	cell -q db shards 3
	project_enter "$dir/hall" hall
	compile_once "$(hall_source)"
}

teardown() { node_stop; }

@test "a query sees the writes of its transaction, and joins tables of all modes" {
	for mode in local raft gossip sharded; do
		./hall $mode own
	done
	hall_forms ./hall
	./hall fill
	[ "$(./hall mixed)" = '2001 2001001 2' ]
	[ "$(cell db sql --json 'SELECT count(*) n FROM raft JOIN gossip USING (room) JOIN sharded USING (room) WHERE room = 100')" = '{"n":2000}' ]
	./hall early

	# An equality on the shard key needs no other shard. This one has 100, and not 101.
	cell -q retire celldb
	rm -r "${CELL_STATEDIR:?}/celldb/alone/shard-2"
	touch "$CELL_STATEDIR/celldb/alone/shard-2"
	cell -q run celldb
	for table in sharded coat; do
		[ "$(./hall $table count 101)" -eq 1 ]
		run ./hall $table count 100
		[[ $output = *shard-2* ]]
	done
}

@test "transactions that count and then insert keep a limit, and others do not conflict" {
	for mode in local raft gossip sharded; do
		hall_races ./hall $mode
	done
	hall_limit ./hall local
	hall_limit ./hall sharded
}

@test "random queries of three shards give the rows of plain SQLite" {
	./hall sharded count 1
	python3 "$BATS_TEST_DIRNAME/query/as_sqlite.py" sharded 1 150
}
