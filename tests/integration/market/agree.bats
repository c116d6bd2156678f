#!/usr/bin/env bats
# Four sellers and agree = 2. `make check-market` runs it with 1,000 TASKS.
# shellcheck disable=SC2154 # mesh.bash sets them

load buyers

setup() { buyers_start 5; }
teardown() { mesh_stop; }

@test "one seller dies and one lies: each result is right, the budget holds, the statements agree" {
	local tasks=${TASKS:-150} limit seller spent
	limit=$((10 * tasks))
	sellers 3 2 3
	sellers 5 4 5
	buyer twice "budget = $limit, agree = 2"
	behave 2 wrong
	until_so 60 prints 4 count_sellers math

	mesh_begin 1 twice/squares 1 "$tasks" >result
	until_so 300 has_served 3 $((tasks / 5))
	# Its calls now stay in flight, so it dies in the middle of some.
	behave 3 silent
	until_so 60 has_served 3 1
	mesh_kill 3
	mesh_await "$begun"
	[ "$(<result)" = "$tasks right, 0 wrong" ]
	[ "$(score 2 wrong)" -gt 0 ]
	[ "$(behave 2)" -le 32 ]
	[ "$(market_line 1 2 .bought.credits)" -eq 0 ]
	[ "$(score 3 failed)" -gt 0 ]
	[ "$(score 3 wrong) $(score 4 wrong) $(score 5 wrong)" = "0 0 0" ]
	[ "$(mesh_on 1 cell market statement --json | jq '[.meshes[].bought.receipts] | add')" -eq $((2 * tasks)) ]

	# The rest of the budget does not pay for a second list.
	run ! mesh_on 1 twice/squares 1 "$tasks"
	[[ $output == *" right, 0 wrong"* && $output == *"cell market refill twice/math"* ]]
	spent=$(budget twice/math spent)
	((spent <= limit && spent > limit - 10))
	[ "$(budget twice/math held)" -eq 0 ]
	[ "$(bought)" -eq "$spent" ]

	mesh_again 3
	for seller in 2 3 4 5; do
		until_so 90 market_agrees 1 "$seller"
	done
	mesh_on 1 cell market statement
	mesh_on 1 cell market scores
}
