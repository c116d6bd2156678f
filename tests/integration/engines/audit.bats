#!/usr/bin/env bats
# audit::log with the transactions of each engine.
# shellcheck disable=SC2154 # variables of the helpers
# bats file_tags=engines

load ../audit/vault
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	vault_build "$to_engine"
	vault_run "$dir"
}

teardown() {
	engine_stop
	node_stop
}

@test "each run has one entry, and it says ok only if its change has committed" {
	order rent 1
	run ! order rent 1
	run ! order rent 2 '"fails": true'
	[[ $output == *'FAILED_PRECONDITION: not today'* ]]
	order race 3
	run ! order race 4 '"fails": true'
	order nest 5 '' --key once
	order nest 5 '' --key once
	run ! order nest 7 '"fails": true'
	until_so 60 is_drained
	[ "$(boxes)" = 3 ]
	[ "$(outcomes rented)" = '1:ALREADY_EXISTS 1:ok 2:FAILED_PRECONDITION' ]
	[ "$(outcomes raced)" = '3:ok 4:FAILED_PRECONDITION' ]
	[ "$(outcomes inner)" = '5:ok 6:FAILED_PRECONDITION 7:OUT_OF_RANGE 8:FAILED_PRECONDITION' ]
	[ "$(verdict)" = intact ]
}
