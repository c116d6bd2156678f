#!/usr/bin/env bats
# A cancel that comes during the last step of a workflow.
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() {
	node_start
	SHOP_SOURCE=cancel.c shop_build plain
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	shop_run plain
}
teardown() { node_stop; }

# cancel_in STEP
cancel_in() {
	start fulfil 1 "$1"
	until_so 60 prints 1 tally begun
	run -0 cell jobs cancel shop/fulfil 1
	switch open
}

@test "it holds if that step has an undo" {
	cancel_in charge
	reaches fulfil 1 cancelled
	[ "$(tally refunded)" = 1 ]
}

@test "it comes too late if that step has none, and the command warns of that" {
	cancel_in ship
	[[ $output == *'may still end as done'* ]]
	reaches fulfil 1 'done'
	run -3 cell db get shop/tally refunded
}
