#!/usr/bin/env bats
# Sales during a rollout: cell-market(8).

bats_require_minimum_version 1.5.0

load stall

teardown() { mesh_stop; }

sellers() { mesh_on 2 cell market offers --json | jq '[.offers[].instance] | unique | length'; }
warnings() { mesh_on 2 cell logs market | grep -c share_exceeded || true; }
buys_and_warns() { buys 1 && [ "$(warnings)" = 1 ]; }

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
	[ "$(warnings)" = 0 ]
}

@test "a node warns if only the canary sells there" {
	cd "$BATS_TEST_TMPDIR"
	markets_start 2
	# The old version is closed now.
	hour=$(date -u +%-H)
	stall_build old/stall "5, hours: \"$(((hour + 5) % 24))-$(((hour + 6) % 24))\""
	stall_build new/stall 5
	mesh_on 2 cell deploy --grant ./old/stall
	mesh_on 2 cell deploy ./new/stall --strategy canary --steps 1%,100% --wait 10m --detach
	until_so 60 buys_and_warns
}
