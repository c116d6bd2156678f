#!/usr/bin/env bats
# One db::exec over long local rows. At full size: EXEC_ROWS=10000.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load exec/feeds

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/project" feeds
}

teardown() { node_stop; }

@test "rows of 20 kB change whole or not at all" {
	rows=${EXEC_ROWS:-1000}
	feeds_build db
	./feeds fill 1 "$rows" 20480
	celldb=$(node_pids celldb)
	[ "$(./feeds mark-and-count)" = "$rows" ]
	# The node would have ended it at its limit of memory.
	[ "$(node_pids celldb)" = "$celldb" ]
	marks_survive "$rows" "${EXEC_KILLS:-2}" node_kill celldb
}

@test "the limit of memory holds for SQL, and for no other commit" {
	feeds_build db
	./feeds fill 1 11000 20480
	run -1 ./feeds mark
	[[ $output == *'more than 896 MiB of memory; nothing was changed'* ]]
	run ! cell db sql --write 'DELETE FROM entry'
	[[ $output == *'more than 896 MiB'* ]]
	[ "$(marks)" = 0 ]
	./feeds delete 11000
	[ "$(cell db count entry)" = 0 ]
}
