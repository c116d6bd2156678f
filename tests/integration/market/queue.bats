#!/usr/bin/env bats
# The market's queue: its hold, a receipt that fails, and wrong clocks. See cell-market(8).
# shellcheck disable=SC2154 # the helpers set them

load buyers
load stall
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/clock"

setup() { clock_start; }
teardown() { mesh_stop && clock_stop; }

n_sold() { mesh_on 2 cell market receipts m1 --json | jq '.receipts | length'; }
sql() { mesh_on "$1" cell db sql --write --csv --store market "$2"; }

@test "a held queue takes purchases and sends no receipt, and a bad one stops no other" {
	markets_start 2
	stall_open 2 5
	mesh_on 1 cell market hold
	until_so 60 mesh_on 1 cell health market
	buys 1
	buys 1
	mesh_on 1 node_kill market
	until_so 60 health_says 1 'cell market release'
	[ "$(n_sold)" = 0 ]

	# It has no receipt, and is the first in the table.
	sql 1 "INSERT INTO cell_market_unsent (mesh, id) VALUES ('${keys[2]}', '0')"
	mesh_on 1 cell market release
	until_so 60 prints 2 n_sold
	until_so 60 health_says 1 'receipts wait for mesh m2'
	sql 1 "DELETE FROM cell_market_unsent WHERE id = '0'"
	until_so 60 mesh_on 1 cell health market
}

@test "servers that have never used the market send the receipt of a lost one" {
	markets_start 2
	stall_open 2 5
	mesh_on 1 cell -q init --server "${ip[1]}"
	for at in 3 4; do
		mesh_up $at
		servers_join $at
		market_join_dht $at
	done
	until_so 60 servers_vote 1 3
	until_so 60 mesh_on 1 cell market hold
	until_so 60 buys 1
	for at in 3 4; do
		until_so 30 mesh_on $at works_on_the_queue
	done
	mesh_kill 1
	# `cell market release` would use the market there.
	until_so 60 sql 3 'DELETE FROM cell_market_queue'
	until_so 90 prints 1 n_sold
}
works_on_the_queue() { compgen -G "$CELL_STATEDIR/market*/deployed"; }

# expires_soon TABLE
expires_soon() {
	mesh_on 1 cell health market
	[ "$(sql 1 "SELECT count(*) FROM $1 WHERE expires < $(((EPOCHSECONDS + 7200) * 1000000))" | tail -1)" = 1 ]
}

@test "credits are not held for the time of a clock that was ahead" {
	local late=$(((EPOCHSECONDS + 8 * 3600) * 1000000))
	markets_start 1
	mesh_on 1 cell market budgets
	sql 1 "INSERT INTO cell_market_holds (budget, id, cost, expires) VALUES ('a', '1', 5, $late)"
	sql 1 "INSERT INTO cell_market_unsigned (mesh, id, cost, expires) VALUES ('a', '1', 5, $late)"
	until_so 30 expires_soon cell_market_holds
	until_so 30 expires_soon cell_market_unsigned
}

used() { mesh_on 2 cell market storage --json | jq .used_bytes; }

@test "a seller deletes no object while it is held, nor by a clock that alone is ahead" {
	buyers_start 2
	build 1 . attic
	mesh_on 2 cell market rent-out --space 1M --price 1
	until_so 60 prints 1 count_sellers storage
	mesh_on 2 cell -q init --server "${ip[2]}"
	for at in 3 4; do
		mesh_up $at
		servers_join $at 2
	done
	until_so 60 servers_vote 2 3
	until_so 60 mesh_on 2 cell market hold
	put_lasting() { mesh_on 1 ./attic put 3600 <<<lasting; }
	until_so 60 put_lasting
	mesh_on 1 ./attic put 3 <<<brief
	until_so 60 health_says 2 'cell market release'
	[ "$(used)" = 8192 ]
	mesh_on 2 clock_set +8h market
	mesh_on 2 cell market release
	until_so 60 mesh_on 2 cell health market >/dev/null
	[ "$(used)" = 4096 ]
}
