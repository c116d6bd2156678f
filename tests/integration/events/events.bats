#!/usr/bin/env bats
# Aggregates and projections on local tables: see events-macros(7).

load bank

setup() {
	compile_setup
	node_start
}

teardown() { node_stop; }

@test "events commit with their transaction, and each past state equals a replay" {
	bank_start
	# The header of Cell has a message. The lock must not say where Cell is installed.
	run ! grep -rlF "${CELL_BUILD#/}" .cell/*.lock
	story_of_a_race
	story_of_the_past 2 1
	run ! cell events at bank/account 2 251
	[[ $output == *"account 2 has 250 events, not 251"* ]]
	[ "$(cell stream topics bank.account --json | jq -r '.topics[0].messages')" -ge 7 ]
}
