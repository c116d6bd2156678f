#!/usr/bin/env bats
# The tables of the cell auth in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../auth/factor
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

setup_file() { club_build; }

@test "a token holds until its user is banned" {
	auth_conf "[auth]\ntables = ${database/celldb/local}"
	club_run
	token=$(token_of 7)
	trade "$token"
	ban 7
	refuses 'was revoked' trade "$token"
	[ "$database" = celldb ] || [[ $(cell "$database" status --json) == *revoked* ]]
}

@test "an account is sealed, found by its address, and forgotten" {
	auth_conf "[auth]\ntables = ${database/celldb/local}"
	cell -q auth add --no-password ada
	cell -q auth email ada ada@example.org
	key=$(cell -q auth key ada)
	cell -q auth seal on
	[ "$(cell auth users ada@example.org --json | jq -r '.users[].name')" = ada ]
	[ "$(claim "$(trade "$key")" email)" = ada@example.org ]
	[[ $(cell security forget --yes auth/user:ada) =~ 'accounts of auth'\ +'1  removed' ]]
	refuses UNAUTHENTICATED trade "$key"
	cell health
}

@test "a code of the second factor works once" {
	auth_conf "[auth]\ntables = ${database/celldb/local}"
	cd "$BATS_TEST_TMPDIR"
	cell -q http add auth
	url=$(cell http address)
	cell -q auth factor on
	cell -q auth add ada <<<"$PASSWORD"
	[ "$(login_with ada '' -c jar)" = 200 ]
	enrol
	code=$(app_code 30)
	[ "$(login ada) $(login_with ada "$code") $(login_with ada "$code")" = '400 200 403' ]
}
