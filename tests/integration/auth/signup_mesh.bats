#!/usr/bin/env bats
# Sign-up with shared tables: on three nodes, and on PostgreSQL.

load signup
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/replicas"

teardown() {
	[ -z "${PG_BIN:-}" ] || postgres_stop
	if [[ $BATS_TEST_DESCRIPTION == *PostgreSQL ]]; then node_stop; else mesh_stop; fi
}

# on NODE COMMAND...: with that node's front door
on() { url=${urls[$1]} mesh_on "$@"; }

# at_once COMMAND...: run it twice on each node, and print the sorted statuses
at_once() {
	for node in 1 2 3 1 2 3; do
		printf '%s\n' "$(on $node "$@")" &
	done | sort | xargs
}

@test "one command turns it on for all nodes, and a link works on only one of them" {
	replicas_start 3 3
	cd "$BATS_TEST_TMPDIR"
	email=ada@example.org
	for node in 1 2 3; do
		mesh_on $node cell -q http add auth
		urls[node]=$(mesh_on $node cell http address)
	done
	refuses 'add --url' on 1 cell auth signup on
	on 1 cell auth signup on --url https://shop.example.org

	for purpose in signup reset; do
		token=$(on 2 mailed $purpose)
		[ "$(at_once confirm "$token" -d "password=$PASSWORD")" = '200 401 401 401 401 401' ]
	done
	token=$(on 3 mailed login)
	[ "$(at_once confirm "$token")" = '200 401 401 401 401 401' ]
	[ "$(on 3 cell auth users --json | jq -r '.users[].email')" = $email ]
	[ "$(at_once ask reset)" = '204 204 204 429 429 429' ]

	token=$(on 1 mailed login)
	mesh_kill 1
	until_so 60 prints 200 on 2 check "$token"
	[ "$(on 2 confirm "$token")" = 200 ]
}

@test "sign-up and reset work on PostgreSQL" {
	postgres_skip
	node_start
	postgres_start
	auth_conf '[auth]\ntables = postgres'
	cd "$BATS_TEST_TMPDIR"
	cell -q http add auth
	url=$(cell http address) email=ada@example.org
	cell auth signup on --url "$url"
	sign_up
	token=$(mailed reset)
	[ "$(confirm "$token" -d password=another-one) $(check "$token")" = '200 401' ]
	[ "$(login ADA@example.org another-one)" = 200 ]
	[ "$(cell auth users --json | jq -r '.users[].email')" = $email ]
}
