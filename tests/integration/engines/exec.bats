#!/usr/bin/env bats
# SQL that writes, and migrations of data.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"
load ../celldb/exec/feeds
load ../celldb/exec/ledger

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

@test "statements keep the rules of their tables, and join a transaction" {
	project_enter "$dir/project" feeds
	if ! engine_has_queries; then
		run -1 feeds_build "$ns"
		[[ $output == *error:*exec* ]]
		return
	fi
	feeds_build "$ns"
	./feeds rules
	./feeds fill 1 "${EXEC_ROWS:-1000}" 20000
	[ "$(./feeds mark-and-count)" = "${EXEC_ROWS:-1000}" ]

	[ "$ns" != db ] || return 0
	echo "[[$ns::exec(\"UPDATE note SET stars = random()\")]] int f(struct cell_call *call);" >>feeds.c
	run -1 cellc $flags -c feeds.c
	[[ $output == *"'random' has another value"* ]]
}

@test "three programs migrate at once, and copied rows are not migrated again" {
	project_enter "$dir/project" ledger
	if engine_has_queries; then
		releases "$to_engine" 2
	else
		releases "$to_engine; 1i#define NO_SQL" 2
	fi
	three_at_once

	[ "$ns" != db ] || return 0
	cell -q run celldb
	releases '' 2
	cell db copy --from "$database" --to celldb ledger/account
	cell db put account id=0 balance=7
	[ "$(./ledger2)" = '7;123;123;' ]
}
