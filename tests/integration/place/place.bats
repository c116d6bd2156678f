#!/usr/bin/env bats
# From attributes to `cell place explain`, on one node. goals.bats has three regions.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"
load goals/shop

setup() {
	compile_setup
	mesh_up 1 'labels = region=eu price=low'
}
teardown() { mesh_stop; }

@test "a version brings its goals, and the deploy warns of those that it misses" {
	run -2 cell place explain
	build -DCHEAP
	run -0 cell deploy . --plan
	[[ $output == *'warning: shop: prefer(cost) finds no price'* ]]
	run -3 cell place explain shop
	run -0 cell deploy .
	[[ $output == *"warning: shop: prefer(cost) finds no price on ${name[1]};"* ]]
	cell call shop clear
	run -0 cell place explain shop
	[[ $output == *'250ms for Add'*'prefer   cost'*"${name[1]}"*eu*low* ]]

	build -DSPREAD
	[ "$(cell deploy . --plan --json | jq -c '[.changes[] | select(.what | IN("spread", "prefer")) | .now, .next]')" = \
		'[null,"region, 3","cost",null]' ]
	run -0 cell deploy .
	[[ $output == *'warning: shop: spread(region, 3) reaches only 1'* ]]
	[ "$(explained '"\(.goals.prefers_cost) \(.nodes[0].count)"')" = 'false 3' ]
	cell rollout undo shop
	[ "$(explained '"\(.goals.prefers_cost) \(.goals.spread_count) \(.nodes[0].count)"')" = 'true 0 1' ]
	cell forget shop
	run -3 cell place explain shop
}
