#!/usr/bin/env bats
# Several engines on one node: db-engines(7). The other stories here run on each engine.
# shellcheck disable=SC2016,SC2086,SC2154 # lists of words, which the helpers set

load ../jobs/shop

setup() {
	compile_setup
	node_start
}

teardown() { node_stop; }

@test "a transaction over celldb and sqlite is a compile error, or else writes nothing" {
	project_enter "$dir/mixed" mixed
	cp "$BATS_TEST_DIRNAME/mixed.c" .
	run -1 cellc --start $flags -c mixed.c
	[[ $output == *"mixed.c:9:"*"'both_put' cannot use near in celldb and far in sqlite"*"no two-phase"* ]]
	cellc --start $flags -DHIDDEN -o mixed mixed.c $libs
	run ! ./mixed
	[[ $output == *"cannot use both celldb and sqlite"* ]]
	[ "$(cell db count near)" = 0 ]
	./mixed apart
	[ "$(cell db count near)" = 1 ]
}

@test "cell db copy says how to name its engines and tables" {
	run -2 cell db copy note --to sqlite3
	[[ $output == *"--to sqlite, or --to celldb"* ]]
	run -2 cell db copy note --from greeter --to celldb
	[[ $output == *"--from sqlite, or --from celldb"* ]]
	run -2 cell db copy note --from sqlite --to sqlite
	run -2 cell db copy note --from sqlite --to postgres
	[[ $output == *PROGRAM/note* ]]
}

@test "a user's provider named sqlite is no engine" {
	mkdir "$dir/sqlite"
	cc $flags -DNAME='"sqlite"' -o "$dir/sqlite/sqlite" "$BATS_TEST_DIRNAME/namesake.c" $libs
	printf '[cell]\nexec = sqlite\n[macros]\nnamespace = sqlite\n' >"$dir/sqlite/sqlite.cell"
	cell -q run "$dir/sqlite"
	# An engine's atomic is refused on a workflow.
	SHOP_EDIT='s/jobs::workflow/sqlite::atomic, &/; $a struct [[sqlite::table]] legs { int n; };' shop_build own
	echo 'sqlite = app macro' >>shop.cell
	shop_run own
	[ "$(cell call shop Buy '{"id": 1}' | jq -r .number)" = 101 ]
	[ "$(cell db count shop/cell_jobs)" = 1 ]
	run ! cell db copy diary --to sqlite
	[[ $output == *"a user's cell"* ]]
}
