#!/usr/bin/env bats
# A restored mesh has the original's server.
# shellcheck disable=SC2154 # variables of the helpers

load "$CELL_TOP/tests/lib/engine"
load ../backup/mesh
load ../engines/billing

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

teardown() {
	engine_stop
	mesh_stop
}

@test "a rollout from a backup changes no rule, also on servers that are older than it" {
	compile_setup
	engine_choose postgres
	servers_new 2
	servers_new 1
	postgres_start "listen_addresses=${ip[1]}"
	sed -i "s/^host.*/host = ${ip[1]}/" "$PG_STATE/postgres.conf"
	cell -q run postgres
	project_enter "$BATS_TEST_TMPDIR/billing" billing
	billing_build 1
	cell -q deploy .
	billing_fill
	billing_build 2 's/\* 19/* 16/'
	cell -q deploy . --detach --strategy canary --wait 1h
	until_so 60 prints 16 tax
	cell -q backup --mesh ../mesh.tar
	cell -q rollout undo billing
	[ "$(tax)" = 19 ]

	servers_at 2
	cell -q restore ../mesh.tar
	[ "$(tax)" = 19 ]
	cell -q restart billing
	until_so 60 has_other_rules
	[ "$(tax)" = 19 ]
}
