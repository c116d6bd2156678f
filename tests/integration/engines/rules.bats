#!/usr/bin/env bats
# "Rules that come back" of db-macros(7).
# shellcheck disable=SC2154 # variables of the helpers
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/mesh"
load billing

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	compile_setup
	mesh_up 1
	dir=${home[1]}
	engine_start
	project_enter "$BATS_TEST_TMPDIR/billing" billing
	billing_build 1
	cell -q deploy .
	billing_fill
	cp .cell/*.lock ..
	billing_build 2 "$later"
}

teardown() {
	engine_stop
	mesh_stop
}

@test "a revert, an undo and a redo each bring their rules" {
	cell -q deploy .
	[ "$(tax)" = 16 ]
	cp ../*.lock .cell
	billing_build 3
	[ "$(tax)" = 16 ]
	cell -q deploy .
	first_rules_check

	cell -q rollout undo billing
	[ "$(tax)" = 16 ]
	run ! cell db get "$database:billing/invoice" 2
	cell -q rollout undo billing
	first_rules_check
}

has_other() { node_pids billing | grep -vxFf <(echo "$1"); }
are_ready() { [ "$(cell ps billing | grep -cw ready)" = 2 ]; }

@test "an old instance that restarts changes nothing, and a rollback does" {
	old=$(node_pids billing)
	cell -q deploy . --detach --strategy canary --wait 1h
	until_so 60 are_ready
	both=$(node_pids billing)
	kill -9 "$old"
	until_so 60 has_other "$both"
	until_so 60 are_ready
	[ "$(tax)" = 16 ]
	run ! has_other_rules
	cell -q rollout undo billing
	first_rules_check
}

@test "a rollback by the gate brings the rules back" {
	old=$(node_pids billing)
	cell -q deploy . --detach --strategy canary --wait 1h
	until_so 60 are_ready
	[ "$(tax)" = 16 ]
	kill -9 "$(has_other "$old")"
	first_rules_check
	cell rollout status billing | grep 'rolled.back'
	until_so 60 cell -q health
}

health_names_rule() { [[ $(cell health 2>&1) == *"invoice lacks the rules"*"net > 0"* ]]; }

@test "a row that breaks a rule stops a new version, and fails health after an undo" {
	cell -q deploy .
	billing_build 3
	invoice_put 3 net=0
	run ! cell deploy .
	[[ $output == *"net > 0"* ]]
	until_so 60 is_settled
	cell -q rollout undo billing
	until_so 60 health_names_rule
	cell -q db delete "$database:billing/invoice" 3
	until_so 60 cell -q health
	first_rules_check
}
