#!/usr/bin/env bats
# An engine's cell that nobody calls looks at its tables seldom, and is quick again for a caller.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../table-client/outbox/bank
load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/wakeups"

setup() {
	compile_setup
	node_start
	engine_start
	bank_start engine
}

teardown() {
	engine_stop
	node_stop
}

@test "the cell of an idle program with an outbox stops polling" {
	transfer 1
	until_so 60 rests "$(node_pids "$database")"
	transfer 2
	until_so 30 prints "3 0" books
}
