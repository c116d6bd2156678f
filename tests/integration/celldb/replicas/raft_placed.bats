#!/usr/bin/env bats
# The copies of a raft database move with its log.

load "$CELL_TOP/tests/integration/celldb/replicas/teller"

teardown() { replicas_stop; }

@test "a copy returns to a former holder while nobody writes" {
	teller_start 3
	teller_on 1 balances >before
	consensus_leave_and_return celldb
	copies_agree
	teller_on "$returned" balances | diff before -
}
