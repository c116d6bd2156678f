#!/usr/bin/env bats
# The outbox and the inbox in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../table-client/outbox/bank
load "$CELL_TOP/tests/lib/clock"
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	[[ $BATS_TEST_DESCRIPTION != *clock* ]] || clock_start
	node_start
	engine_start
	bank_start engine
}

teardown() {
	engine_stop
	node_stop && clock_stop
}

@test "a call leaves only after its commit, and one key commits once" {
	run ! transfer 100 '"fails": true'
	story_of_one_key
}

@test "an entry that fails for good shows in health, and can be sent again" {
	story_of_a_failed_entry
}

@test "each call takes effect once and in order, while both ends and the engine are killed" {
	story_of_kills "${TRANSFERS:-100}" "${KILLS:-3}"
}

@test "entries keep their order when the clock is set back" {
	story_of_a_clock_set_back
}

@test "a held outbox takes entries and sends none, also after restarts, until it is released" {
	story_of_a_hold
}
