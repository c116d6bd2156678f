#!/usr/bin/env bats
# The outbox when the clock jumps: see cell-outbox(7).

load outbox/bank
load "$CELL_TOP/tests/lib/clock"

setup() {
	compile_setup
	clock_start
	node_start
	bank_start local
}

teardown() { node_stop && clock_stop; }

@test "entries from a clock that was ahead show in health, and start their program" {
	cell call ledger SetMood '{"status": 14}'
	clock_set +8h
	transfer 13
	until_so 30 prints "UNAVAILABLE: calling ledger: not on a Friday" \
		eval "cell outbox list bank --json | jq -r '.entries[0].error'"
	cell -q retire bank
	clock_set +0
	until_so 60 health_says 'not on a Friday'
	cell call ledger SetMood '{"status": 0}'
	until_so 30 prints "13 0" books
	until_so 30 is_healthy
}

@test "health tells of entries that go too slowly" {
	cell call ledger SetMood '{"sleep_ms": 500}'
	teller transfers a 100
	is_healthy
	clock_set +1h
	until_so 30 health_says 'the oldest has waited for over 15 minutes'
	cell call ledger SetMood '{}'
	until_so 30 is_healthy
}
