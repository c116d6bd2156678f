#!/usr/bin/env bats
# An account after a clock was ahead, on anvil: `make check-chain`.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/clock"
load chain/anvil

setup_file() { token_compile; }

setup() {
	anvil_start
	clock_start
	node_start
	account_set
}

teardown() {
	anvil_stop
	node_stop && clock_stop
}

# follows: the account reads the events of new blocks
follows() {
	local before
	before=$(next_block)
	mine 8
	until_so 30 has_passed "$before"
}

@test "an account follows its chain after a clock was ahead" {
	follows
	clock_set +8h chain
	follows
	clock_set +0 chain
	follows
	follows
}

hours() { cell call chain ListAccounts '{}' | jq -r '[.accounts[].spendings[].hour | tonumber] | max'; }

@test "what was spent while a clock was ahead counts for a day, and no longer" {
	clock_set +80h chain
	sends 1
	mining prints confirmed record_of 1
	clock_set +0 chain
	is_mended() { (($(hours) <= EPOCHSECONDS / 3600)); }
	until_so 30 is_mended
	[ "$(cell chain contracts --json | jq -r '.. | .spent? // empty')" = 1 ]
}

@test "health names a contract whose events fall behind" {
	touch "$faults/crawling"
	mine 200
	until_so 60 has_passed 20
	mine 600
	# A round that began before those blocks still counts as progress.
	until_so 60 has_passed $(($(next_block) + 32))
	clock_set +1h chain
	until_so 60 health_says 'the events of token are'
	rm "$faults/crawling"
	until_so 120 cell health chain
}
