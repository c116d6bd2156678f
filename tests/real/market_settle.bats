#!/usr/bin/env bats
# `cell market settle`, on a ledger with CometBFT. Run it with `make check-bft`.
# shellcheck disable=SC2154 # the helpers set them

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/integration/market/stall"
load "$CELL_TOP/tests/lib/bft"

teardown() { mesh_stop; }

settle() { mesh_on 1 cell market settle m2 --json | jq .paid; }
credits_are() { prints "$1" ledger_says 2 '[.members[].credits]'; }
is_refused() { mesh_on 1 cell market settle m2 2>&1 | grep 'the statements differ'; }

@test "each credit is paid once: after a repeat, a race and a kill" {
	local racers=()
	markets_start 2
	ledger_found 1 2
	stall_open 2 300
	mesh_on 2 cell market limit m1 --credits 300
	buys 1
	run ! buys 1
	[ "$(settle)" = 300 ]
	[ "$(settle)" = 0 ]
	[ "$(market_line 2 1 '[.check, .received, .balance]')" = '["agrees",300,0]' ]

	buys 1
	for _ in 1 2 3; do
		mesh_begin 1 cell market settle m2
		racers+=("$begun")
	done
	mesh_await "${racers[@]}"
	until_so 60 credits_are '[400,1600]'

	# A market that dies after its transfer leaves a payment that neither side has counted.
	buys 1
	mesh_on 1 cell call bft Transfer '{"to": "m2", "amount": 300, "reference": "'"market ${keys[1]} ${keys[2]} 600"'"}'
	mesh_on 1 node_kill market
	until_so 60 prints 0 settle
	[ "$(market_line 2 1 '[.check, .received, .balance]')" = '["agrees",900,0]' ]

	buys 1
	run ! mesh_on 1 cell market settle m2
	[[ $output == *'fewer than 300 credits'* ]]
	[ "$(market_line 1 2 '[.check, .paid, .balance]')" = '["agrees",900,-300]' ]
	credits_are '[100,1900]'
}

@test "a restored buyer pays nothing twice, also under a new key" {
	cd "$BATS_TEST_TMPDIR"
	markets_start 2
	ledger_found 1 2
	stall_open 2 100
	buys 1
	mesh_on 1 cell -q backup one.tar
	[ "$(settle)" = 100 ]
	buys 1

	# Only the tables go back, so that the ledger goes on.
	mesh_down 1
	mesh_on 1 cell -q restore --same-node --statedir "$PWD/old" one.tar
	rm -r "${home[1]}/state/celldb"
	mv old/celldb "${home[1]}/state"
	mesh_again 1
	key_replace 1 2
	until_so 60 is_refused
	credits_are '[900,1100]'

	run -7 mesh_on 1 cell restore --mesh-key one.tar
	mesh_on 1 cell call gateway DeleteKey
	mesh_on 1 cell restore --mesh-key one.tar
	until_so 60 mesh_on 1 cell market sync m2
	[ "$(settle)" = 100 ]
	until_so 60 credits_are '[800,1200]'
}

@test "a buyer that has lost its key pays old and new debts once, also if the key comes back" {
	cd "$BATS_TEST_TMPDIR"
	markets_start 2
	mesh_on 1 cell -q backup one.tar
	ledger_found 1 2
	stall_open 2 100
	buys 1
	[ "$(settle)" = 100 ]
	buys 1
	until_so 60 prints agrees market_line 1 2 .check
	key_replace 1 2
	until_so 60 buys 1
	is_refused
	run -0 mesh_on 1 cell market prune m2
	until_so 60 health_says 1 'owes mesh m2 100 credits'
	[ "$(market_line 2 1 .balance)" = 100 ]
	mesh_on 1 sh -c "$(grep -o 'cell bft transfer.*' <<<"$output")"
	until_so 60 prints 0 market_line 2 1 .balance
	until_so 60 mesh_on 1 cell health market
	[ "$(settle)" = 100 ]
	until_so 60 credits_are '[700,1300]'

	mesh_on 1 cell call gateway DeleteKey
	mesh_on 1 cell restore --mesh-key one.tar
	run -0 until_so 60 mesh_on 1 cell market prune m2
	[[ $output != *transfer* ]]
	mesh_on 1 cell market sync m2
	[ "$(settle)" = 0 ]
}

receipts_count() { cell db sql --csv --store market 'SELECT count(*) FROM cell_market_receipts' | tr -dc 0-9; }
has_fewer_receipts() { (($(receipts_count) < $1)); }

@test "a prune that was killed half-way still names the whole debt" {
	markets_start 2
	ledger_found 1 2
	stall_open 2 1
	for _ in {1..250}; do buys 1; done
	until_so 60 prints agrees market_line 1 2 .check
	key_replace 1 2
	until_so 60 buys 1
	market=$(mesh_on 1 node_pids market)
	mesh_on 1 node_slow celldb 1
	tracer=$!
	mesh_begin 1 cell market prune m2
	until_so 120 mesh_on 1 has_fewer_receipts 251
	kill -9 "$begun" "$market"
	kill "$tracer"
	run ! mesh_on 1 has_fewer_receipts 2

	run -0 until_so 60 mesh_on 1 cell market prune m2
	transfer=$(grep -o 'cell bft transfer [^ ]* 250 .*' <<<"$output")
	[ "$(mesh_on 1 receipts_count)" = 1 ]
	run -0 mesh_on 1 cell market prune m2
	[[ $output == *"$transfer"* ]]
	mesh_on 1 sh -c "$transfer"
	run -0 mesh_on 1 cell market prune m2
	[[ $output != *transfer* ]]
}
