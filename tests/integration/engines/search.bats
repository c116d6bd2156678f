#!/usr/bin/env bats
# search:: on the tables of each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../search/shop
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

@test "a table is found by its words, also after its engine was killed" {
	project_enter "$dir/shop" shop
	suite
	engine_crash_cell
	./shop put 30 'Purple hat'
	until_so 30 prints 30 ids purple
}
