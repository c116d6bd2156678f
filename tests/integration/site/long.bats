#!/usr/bin/env bats
# One application on three servers, under load. After each step of steps.bash, all that shop.bash
# checks must hold. Each of the KINDS comes once, and SEED then draws more, up to STEPS.
# `make check-site` runs 200 for each of three seeds.

: "${STEPS:=0}" "${SEED:=1}"
# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=$((280 + STEPS * 60))
load steps

read -ra kinds <<<"${KINDS:-deploy rollback scale drain kill replace fill restore}"

teardown() { site_close; }

@test "a shop outlasts all that happens to its servers" {
	local kind n
	RANDOM=$SEED
	site_open
	shop_check
	for kind in "${kinds[@]}"; do
		step_take "$kind"
	done
	for ((n = ${#kinds[@]}; n < STEPS; n++)); do
		step_take "${kinds[RANDOM % ${#kinds[@]}]}"
	done
	orders_end
	cell app remove --data shop
	settles 60 is_green
	settles 30 nothing_is_listed
}
