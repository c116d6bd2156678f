#!/usr/bin/env bats
# Sales during a rollout: cell-market(8).

bats_require_minimum_version 1.5.0

load stall

teardown() { mesh_stop; }

sellers() { mesh_on 2 cell market offers --json | jq '[.offers[].instance] | unique | length'; }

@test "a canary gets only its share of the sales" {
	local wrong=0
	cd "$BATS_TEST_TMPDIR"
	markets_start 2
	stall_build old/stall 5
	stall_flags=-DMISCOUNTS stall_build new/stall 5
	mesh_on 2 cell deploy --grant ./old/stall
	until_so 60 buys 1
	mesh_on 2 cell deploy ./new/stall --strategy canary --steps 1%,100% --wait 10m --detach
	until_so 60 prints 2 sellers
	for _ in {1..16}; do
		buys 1 || ((++wrong))
	done
	[ "$wrong" -lt 5 ]
}
