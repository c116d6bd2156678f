#!/usr/bin/env bats
# Aggregates and projections in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../events/bank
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

@test "of writers that have seen one state, only one commits, and a projection is built again" {
	place=$database
	bank_start
	story_of_a_race
	story_of_a_rebuild
}
