#!/usr/bin/env bats
# A purchase that can give no result costs nothing, and says why.
# shellcheck disable=SC2154 # the helpers set them

bats_require_minimum_version 1.5.0

load stall

teardown() { mesh_stop; }

@test "health reports a buyer and a seller that are in no DHT" {
	markets_start 2
	mesh_on 1 cell -q dht leave
	mesh_on 2 cell -q dht leave
	run ! buys 1
	stall_build "${home[2]}/stall" 5
	mesh_on 2 cell -q run "${home[2]}/stall/stall.cell"
	for at in 1 2; do
		until_so 60 health_says "$at" 'cell dht bootstrap'
		market_join_dht "$at"
		until_so 60 mesh_on "$at" cell health market
	done
}

@test "neither an undecodable reply nor a lone vote at the end of a budget is paid" {
	markets_start 3
	stall_flags=-DGARBLES stall_open 2 5
	run ! buys 1
	[[ $output == *'the reply of mesh m2 is not a valid message'* ]]
	stall_open 3 6
	buys 1
	run ! buys 1 16 2
	[[ $output == *'has used 6 of 16 credits, and this costs 11'* ]]
	[ "$(mesh_on 1 cell market budgets --json | jq -c '.budgets[] | [.spent, .held]')" = '[6,0]' ]
	until_so 60 health_says 1 'cell market refill story/sums'
}
