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
	cell -q run celldb
	run ! cell db sql --write 'DELETE FROM note'
	[[ $output == *"note is in $database"* ]]
	echo "[[$ns::exec(\"DELETE FROM archive.note\")]] int g(struct cell_call *call);" >>feeds.c
	echo "[[$ns::exec(\"UPDATE note SET stars = random()\")]] int f(struct cell_call *call);" >>feeds.c
	run -1 cellc $flags -c feeds.c
	[[ $output == *"'random' has another value"* ]]
	[[ $output == *'note is declared in the schema'* ]]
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

	cell db delete ledger/cell_migrations 2
	run -0 cell db copy --force --to "$database" ledger/account
	[[ $output == *"migration 2 (at_once) has already run in $database"* ]]
}

@test "a cache and a search index follow statements" {
	engine_has_queries || skip "$database has no SQL"
	project_enter "$dir/project" followed
	edit=$to_engine
	engine_has schemas && edit="s/db::table/&(schema = \"far\")/; $edit"
	engine_has sees-all-writes || edit="s/cache::table/db::outside_writes, &/; $edit"
	sed "$edit" "$BATS_TEST_DIRNAME/followed.c" >followed.c
	cellc --start $flags -o followed followed.c "$CELL_BUILD"/lib/libcell-{cache,search}.a $libs
	[ "$(./followed | xargs)" = 'red red 1 blue blue 0 red red 1 none none 0' ]
}
