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

expiry_is_refused() {
	run -1 cell "$@"
	[[ $output == *"expiry of billing/invoice"*"add --accept expiry"* ]]
	cell db get "$database:billing/invoice" 2
}

@test "a revert, an undo and a redo each bring their rules" {
	cell -q deploy .
	[ "$(tax)" = 16 ]
	cp ../*.lock .cell
	billing_build 3
	[ "$(tax)" = 16 ]
	cell -q deploy .
	first_rules_check

	expiry_is_refused rollout undo billing
	cell -q rollout undo billing --accept expiry --accept slower
	[ "$(tax)" = 16 ]
	run ! cell db get "$database:billing/invoice" 2
	cell -q rollout undo billing
	first_rules_check
}

has_other() { node_pids billing | grep -vxFf <(echo "$1"); }
are_ready() { [ "$(cell ps billing | grep -cw ready)" = 2 ]; }

@test "neither a deploy nor the undo of a running rollout brings an expiry back unasked" {
	cell -q deploy .
	billing_build 3 "$later; s/..db::expires..//"
	cell -q deploy . --force --detach --strategy canary --wait 1h
	until_so 60 are_ready
	invoice_put 2 net=1 until=2001-01-01T00:00:00Z
	expiry_is_refused rollout undo billing
	billing_build 4 "$later; s/..db::expires..//"
	cell -q deploy . --force
	billing_build 5 "$later"
	expiry_is_refused deploy .
	run -2 cell deploy . --accept all
	cell -q deploy . --force
	run ! cell db get "$database:billing/invoice" 2
}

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

@test "a row that breaks a rule keeps no expiry going, and no other table from its rules" {
	rate='s/person { [^;]*;/& [[db::computed(id * RATE)]] int64_t rate;/'
	cp ../*.lock .cell
	billing_build 3 "${rate/RATE/19}"
	cell -q deploy .
	billing_build 4 "$later; ${rate/RATE/16}"
	cell -q deploy .
	invoice_put 3 net=0
	run -0 cell rollout undo billing
	[[ $output == *"warning: "*"invoice lacks the rules"*"net > 0; mend the rows"* ]]
	[ "$(cell db get "$database:billing/person" 1 --json | jq -r .rate)" = 19 ]
	invoice_put 4 net=100 until=2001-01-01T00:00:00Z
	[ "$(tax 4)" = 16 ]
}

@test "an expiry does not come back unasked after a forget" {
	cell -q deploy .
	cp -r . ../expiring
	billing_build 3 "$later; s/..db::expires..//"
	cell -q deploy . --force
	invoice_put 2 net=1 until=2001-01-01T00:00:00Z
	cell -q forget billing
	expiry_is_refused deploy ../expiring
	cell -q deploy ../expiring --accept expiry
	run ! cell db get "$database:billing/invoice" 2
}

@test "the advice for a long rule is whole" {
	billing_build 3 "s/net > 0/&$(printf ' \\&\\& net != %s' {1000001..1000009})/"
	cell -q deploy . --force
	billing_build 4 "$later"
	cell -q deploy .
	invoice_put 3 net=0
	run -0 cell rollout undo billing
	[[ $output == *"deploy a version without"* ]]
	[[ $output == *1000009* ]]
	run -8 cell health
	[[ $output != *…* ]]
}
