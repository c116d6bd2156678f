#!/usr/bin/env bats
# A commit is prepared in PostgreSQL, and another database may show it already.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	cell -q run postgres
	project_enter "$dir/project" bank
	compile_once "$CELL_TOP/tests/integration/postgres/prepared.c"
}

teardown() {
	postgres_stop
	node_stop
}

@test "a transaction does not read past a prepared commit, and goes on with other rows" {
	name=cell_000102030405060708090a0b0c0d0e0f_lost
	./prepared add 1
	./prepared add 2
	sql "BEGIN; UPDATE fund SET amount = 7 WHERE id = 1; INSERT INTO fund VALUES (3, 5);
		PREPARE TRANSACTION '$name'"
	for read in scan count query "get 3" "get 1"; do
		# shellcheck disable=SC2086 # two words
		run -7 ./prepared $read
		[[ $output == *fund*"locked by transaction 00010203"* ]]
	done
	[ "$(./prepared get 2)" = 1 ]
	[ "$(./prepared add 2)" = 2 ]
	[ "$(./prepared add 4)" = 1 ]
	sql "COMMIT PREPARED '$name'"
	[ "$(./prepared scan)" = 15 ]
}
