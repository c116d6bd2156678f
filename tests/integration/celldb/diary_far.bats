#!/usr/bin/env bats
# The rule that a write broke is still known behind another node, and in two-phase commits.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/postgres"

teardown() {
	if [ -n "${PG_PID:-}" ]; then
		postgres_stop
		node_stop
	else
		replicas_stop
	fi
}

@test "on raft, sharded and gossip tables, from a node without a copy" {
	replicas_start 1 2
	replicas_build "$BATS_TEST_DIRNAME/diary/far.c"
	run -0 --separate-stderr mesh_on 2 ./far
	[[ ${lines[*]} == 'ok far(id) far(at) far(at) '@(near|far)'(at) ok spread(at, title) ok seen(id)' ]] ||
		{ echo "$output"; false; }
	mesh_on 1 ./far declare
	seen_at() { db_on 1 get seen 1 --json | jq -r .at; }
	until_so 30 prints 9999-12-31T23:59:59.999999Z seen_at
}

@test "in a transaction over celldb and PostgreSQL, also if both refuse" {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	for cell in macro celldb postgres txn; do
		cell -q run $cell
	done
	project_enter "$dir/project" far
	cp "$BATS_TEST_DIRNAME/diary/far.c" .
	cellc $flags -DPOSTGRES -o far far.c $libs
	run -0 --separate-stderr ./far
	[[ ${lines[*]} == 'ok far(id) far(at) far(at) '@(near|far)'(at)' ]] || { echo "$output"; false; }
}
