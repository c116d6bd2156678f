#!/usr/bin/env bats
# One db::exec over 200 MB of local rows.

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

@test "10,000 rows of 20 kB change whole or not at all, and more do not change" {
	feeds_build db
	./feeds fill 1 10000 20480
	celldb=$(node_pids celldb)
	[ "$(./feeds mark-and-count)" = 10000 ]
	# The node would have ended it at its limit of memory.
	[ "$(node_pids celldb)" = "$celldb" ]
	marks_survive 10000 "${EXEC_KILLS:-2}" node_kill celldb

	./feeds fill 10001 1000 20480
	before=$(marks)
	run -1 ./feeds mark
	[[ $output == *'more than 896 MiB of memory; nothing was changed'* ]]
	[ "$(marks)" = "$before" ]
}
