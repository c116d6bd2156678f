#!/usr/bin/env bats
# Statements agree after kills, restores and a lost server: cell-market(8). KILLS sets their number.
# shellcheck disable=SC2154 # the helpers set them

bats_require_minimum_version 1.5.0

load stall
load "$CELL_TOP/tests/lib/servers"

teardown() { mesh_stop; }

# Each attempt is a line in the file tries.
buyer_loop() {
	until [ -e "$BATS_TEST_TMPDIR/stop" ]; do
		if buys 1; then echo good; else echo failed && sleep 0.2; fi >>"$BATS_TEST_TMPDIR/tries"
	done
}
tries() { grep -c "$1" "$BATS_TEST_TMPDIR/tries" || true; }
has_bought() { [ "$(tries good)" -ge "$1" ]; }

# receipt_ids I J: node I's, with mesh J. Unlike a statement, this sends nothing.
receipt_ids() { mesh_on "$1" cell market receipts "m$2" -n 10000 --json | jq -r '.receipts[].terms.id'; }
receipt_count() { receipt_ids "$@" | wc -l; }
receipts_are_equal() { [ "$(receipt_ids 1 2)" = "$(receipt_ids 2 1)" ]; }

copies_are_safe() { mesh_on "$1" cell health --mesh --redundancy | grep -E '^copies +passing'; }

# restore I FILE: node I goes back to that backup
restore() {
	mesh_down "$1"
	rm -r "${home[$1]}/state"
	mesh_on "$1" cell -q restore --same-node "$2"
	mesh_again "$1"
}

# Nodes 3 and 4 join mesh 2 as servers.
seller_grow() {
	local at
	mesh_on 2 cell -q init --server "${ip[2]}"
	for at in 3 4; do
		mesh_up "$at"
		servers_join "$at" 2
		market_join_dht "$at"
	done
	until_so 60 servers_vote 2 3
}

@test "both have the same receipts after kills of either side under load" {
	local loops=() round side
	markets_start 2
	stall_open 2 5
	touch "$BATS_TEST_TMPDIR/tries"
	for _ in 1 2 3 4; do
		mesh_begin 1 buyer_loop
		loops+=("$begun")
	done
	for ((round = 0; round < ${KILLS:-6}; round++)); do
		until_so 90 has_bought $(($(tries good) + 12))
		side=$((1 + round % 2))
		case $((round / 2 % 3)) in
		0) mesh_on "$side" node_kill market ;;
		1) mesh_on "$side" node_kill celldb ;;
		2)
			mesh_kill "$side"
			mesh_again "$side"
			((side == 1)) || mesh_on 2 cell -q run "${home[2]}/stall/stall.cell"
			;;
		esac
	done
	until_so 90 has_bought $(($(tries good) + 12))
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_await "${loops[@]}"
	until_so 60 receipts_are_equal
	until_so 60 market_agrees 1 2
	n=$(receipt_count 1 2)
	[ "$n" -ge "$(tries good)" ]
	[ "$n" -le "$(tries .)" ]
	[ "$(market_line 2 1 .sold.credits)" = $((5 * n)) ]
	[ "$(mesh_on 1 cell market budgets --json | jq '.budgets[0].spent')" = $((5 * n)) ]
	until_so 60 mesh_on 1 cell health market
}

@test "a receipt waits for a seller that has died between the two signatures" {
	markets_start 3
	stall_open 2 5
	stall_open 3 6
	# The buyer signs when both have answered.
	pid=$(mesh_on 3 node_pids stall)
	kill -STOP "$pid"
	mesh_begin 1 cell call --timeout 90s market Buy '{"agree": 2, '"$(stall_order)"',
		"policy": {"program": "story", "name": "sums", "budget": 11, "timeoutMs": 90000}}'
	until_so 60 prints 5 market_line 2 1 .unsigned_credits
	mesh_down 2
	kill -CONT "$pid"
	mesh_await "$begun"
	mesh_on 1 node_kill market
	until_so 60 health_says 1 'receipts wait for mesh m2'
	[ "$(market_line 1 2 '[.check, .balance]')" = '["unknown",-5]' ]
	mesh_again 2
	until_so 60 prints 1 receipt_count 2 1
	until_so 60 mesh_on 1 cell health market
	until_so 60 market_agrees 1 2
}

@test "a restored mesh gets its newer receipts back" {
	markets_start 2
	stall_open 2 5
	mesh_on 2 cell -q backup "${home[2]}/empty"
	buys 1
	for i in 1 2; do
		mesh_on "$i" cell -q backup "${home[i]}/backup"
	done
	# More than a page.
	for _ in {1..204}; do buys 1; done
	restore 1 "${home[1]}/backup"
	until_so 90 prints 205 receipt_count 1 2
	restore 2 "${home[2]}/backup"
	until_so 90 prints 205 receipt_count 2 1
	until_so 60 market_agrees 1 2

	restore 2 "${home[2]}/empty"
	until_so 60 prints differs market_line 1 2 .check
	run -7 mesh_on 1 cell market statement
	[[ $output == *'cell market sync m2'* ]]
	until_so 60 health_says 1 'cell market sync m2'
	mesh_on 1 cell market sync m2
	until_so 60 mesh_on 1 cell health market
	until_so 60 market_agrees 1 2
}

@test "a seller grows to three servers, and sells on when the holder of its key is lost" {
	markets_start 2
	stall_open 2 5
	buys 1
	seller_grow
	stall_open 4 7
	until_so 60 prints 5 market_line 4 1 .sold.credits
	until_so 90 copies_are_safe 2
	mesh_kill 2
	until_so 90 buys 1
	until_so 60 prints '["agrees",12]' market_line 1 2 '[.check, .bought.credits]'
	until_so 60 prints '["agrees",12]' market_line 3 1 '[.check, .sold.credits]'
}

prices() { mesh_on 1 cell market find math --json | jq -c '[.candidates[].quote.price]'; }

@test "a seller on three servers is deployed and rolled back, and no purchase fails" {
	skip_if_sanitized
	markets_start 2
	seller_grow
	for price in 5 7; do
		stall_build "$dir/$price/stall" "$price"
		printf '[cell]\nexec = stall\n[deploy]\nwait = 10ms\n' >"$dir/$price/stall/stall.cell"
	done
	mesh_on 2 cell deploy "$dir/5/stall"
	mesh_on 2 cell scale stall 3
	until_so 90 prints '[5,5,5]' prices
	mesh_begin 1 buyer_loop
	mesh_on 3 cell deploy "$dir/7/stall"
	until_so 90 prints '[7,7,7]' prices
	mesh_on 4 cell rollout undo stall
	until_so 90 prints '[5,5,5]' prices
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_await "$begun"
	has_bought 1
	[ "$(tries failed)" = 0 ]
	until_so 60 market_agrees 1 2
}

@test "wrong hours stop the start, and health reports an offer that nobody can buy" {
	mesh_up 1
	stall_build "$dir/stall" 5 nights
	run ! cell run "$dir/stall/stall.cell"
	[[ $output == *"'nights' is no range of whole hours"* ]]
	stall_build "$dir/stall" 5
	cell -q run "$dir/stall/stall.cell"
	until_so 30 health_says 1 'cell mesh create'
	cell mesh create
	until_so 30 health_says 1 'cell mesh accept'
	cell -q retire stall
	until_so 30 cell health market
}

@test "the tables of the first format are read" {
	mesh_up 1
	gunzip <"$CELL_TOP/tests/formats/market-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	key=$(cell market statement --json | jq -r '.meshes[] | select(.balance == -5).key')
	[ "$(cell market receipts "$key" --json | jq -r '.receipts[].terms.method')" = "$twice" ]
	[ "$(cell market budgets --json | jq '.budgets[].spent')" = 5 ]
}

@test "so is the table of old keys" {
	mesh_up 1
	gunzip <"$CELL_TOP/tests/formats/market-old-keys-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	cell mesh create
	cell mesh accept "$(cell market statement --json | jq -r '.meshes[].key')" as seller
	cell market prune seller
	run -0 cell db sql --csv --store market 'SELECT sum(bought) FROM cell_market_old_keys'
	[ "${lines[1]}" = 15 ]
}
