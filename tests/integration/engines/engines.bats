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

is_no_engine() {
	mkdir "$dir/$1"
	cc $flags -DNAME="\"$1\"" -o "$dir/$1/$1" "$BATS_TEST_DIRNAME/namesake.c" $libs
	printf '[cell]\nexec = %s\n[macros]\nnamespace = %s\n' "$1" "$1" >"$dir/$1/$1.cell"
	cell -q run "$dir/$1"
	# An engine's atomic is refused on a workflow.
	SHOP_EDIT="s/jobs::workflow/$1::atomic, &/; \$a struct [[$1::table]] legs { int n; }; [[$1::query]] static inline int ask(void) { return 0; }" shop_build own
	echo "$1 = app macro" >>shop.cell
	shop_run own
	[ "$(cell call shop Buy '{"id": 1}' | jq -r .number)" = 101 ]
	[ "$(cell db count shop/cell_jobs)" = 1 ]
	run ! cell db copy diary --to "$1"
	[[ $output == *"a user's cell"* ]]
}

@test "a user's provider named sqlite is no engine" {
	is_no_engine sqlite
}

@test "a user's provider named mongo is no engine" {
	is_no_engine mongo
}
