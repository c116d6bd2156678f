#!/usr/bin/env bats
# The autoscaler places a cell by its marks. tests/sim/place_test.c has the long runs.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/integration/place/regions"
load goals/shop

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell place explain shop || true
	replicas_stop
}

# runs PATTERN: it has settled, with these counts on the five nodes
runs() {
	[[ $(explained '[.nodes[].count | tostring] | join("")') =~ ^$1$ ]] || return
	[ "$(cell rollout status shop --json | jq .settled)" = true ]
}
# prices PRICE...: of the first nodes
prices() {
	local i
	for ((i = 1; i <= $#; i++)); do
		regions_label "$i" "price=${!i}"
	done
	until_so 30 prints "$*" prices_known $#
}
prices_known() { cell topology --json | jq -r "[.nodes | sort_by(.node)[:$1][].labels.price] | join(\" \")"; }
instances() { cell discover shop --json | jq -c '[.instances[] | [.node, .instance]] | sort'; }
health_says() { [[ $(cell health shop 2>&1) == *"$1"* ]]; }

@test "it takes the cheapest node within the budget, and moves only for a fifth" {
	regions_start 3
	regions_tell asia delay 200ms
	prices 200 100 105 300 1
	build -DCHEAP
	until_so 60 eval "cell nucleus --json | jq -e '.nodes[] | select(.node == \"${name[5]}\") | .rtt_us > 300000'"
	run -2 cell deploy . --move-after 1ms
	for option in --plan --move-after=1s; do
		run -0 cell deploy . "$option"
		[[ $output == *"warning: shop: Add has a budget of 250 ms, but the round trip from a caller on ${name[5]} to ${name[2]}"* ]]
	done
	runs 01000
	[ "$(explained '.nodes[4].reason')" = 'its round trip exceeds the budget' ]
	run -0 cell deploy . --near "${name[1]}"
	[[ $output != *budget* ]]

	before=$(instances)
	prices 200 90 110
	prices 200 110 90
	until_so 30 prints 'it saves 18 %; a move needs 20 %' explained '.nodes[2].reason'
	run -0 cell place explain shop
	[[ $output == *'prefer   cost'*'no move would save 20 %'* ]]
	[ "$(instances)" = "$before" ]

	mesh_begin 1 steady_caller shop cell.shop.v1.Shop/Clear '' 1 20 ../stop
	prices 200 110 88
	until_so 60 runs 00100
	touch ../stop
	mesh_await "$begun"
}

@test "it keeps three regions, and health says when it cannot" {
	regions_start 3
	run -3 cell place explain shop
	build -DSPREAD
	cell deploy .
	runs '(100|010|001)11'
	mesh_down 5
	until_so 60 health_says 'spread(region, 3) reaches only 2'
	run -8 cell health shop
	runs '(110|011|101)10'
	mesh_again 5
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	until_so 60 runs '(100|010|001)11'
	until_so 30 cell health shop

	run -0 cell deploy . -i 1
	[[ $output == *'too few instances; `cell scale shop 3`'* ]]
	build
	cell deploy .
	[ "$(explained .goals.spread_count)" = 0 ]
	cell rollout undo shop
	runs '(100|010|001)11'
}

@test "its instance goes to the home of its rows" {
	consensus_conf=$'heartbeat = 300ms\nelection-timeout = 3s' regions_start 4
	until_so 60 cell -q db shards 1
	build -DDATA
	cell deploy . --move-after 1s
	until_so 60 cell call shop add '{"id": 1, "region": "us"}'
	until_so 60 runs 00010
	[ "$(explained '.nodes[3].reason')" = 'it leads shards of the data' ]
}
