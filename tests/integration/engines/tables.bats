#!/usr/bin/env bats
# Tables are the same in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../celldb/diary/diary
load "$CELL_TOP/tests/lib/hot_rows"
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	engine_has_queries || without=-DNO_QUERIES
}

teardown() {
	engine_stop
	node_stop
}

# build SOURCE [SED-SCRIPT [FLAG...]]: a program of celldb's stories, on this engine
build() {
	local name
	name=$(basename "$1" .c)
	project_enter "$dir/$name" "$name"
	sed -e "${2:-}" -e "$to_engine" "$BATS_TEST_DIRNAME/../celldb/$1" >"$name.c"
	cellc $flags "${@:3}" -o "$name" "$name.c" $libs
}

@test "cursors go in both directions and in pages, and count" {
	build cursors/pages.c '' -Wno-missing-field-initializers
	./pages
}

@test "increments are exact, nobody is aborted, and rows expire" {
	build hot_rows/site.c 's/MODE//' -DANY_ENGINE ${without:-}
	site_holds env env env
}

@test "a write names the rule that it broke, and times and lists come back" {
	sed "$to_engine" "$BATS_TEST_DIRNAME/../celldb/diary/diary.c" >"$dir/diary.c"
	MANIFEST="[uses]\n$database = all" http_app diary "$dir/diary.c" ${without:-}
	broken_rules_are_named
	times_are_kept
	! engine_has_queries || times_are_queried
}

@test "a table follows its struct unless rows forbid that, and an older program goes on" {
	build move/staff.c
	first=$(./staff ada)
	mv staff older
	./older bob
	run -1 build move/staff.c 's/uint64_t big/[[db::unique]] &/'
	[[ $output == *"staff.c:"*"error: "*big* ]]
	run -1 build move/staff.c '/float share/d'
	[[ $output == *"$ns::dropped"* ]]
	build move/staff.c 's/uint64_t big/[[db::index, db::default(3)]] int32_t floor; &/'
	engine_crash_cell
	[ "$(./older eve)" -gt "$first" ]
	run -7 ./staff ada
	run -7 ./staff eve
	./staff joe
}

# copy_to ENGINE FROM: the rows of staff.c
copy_to() {
	engine_choose "$1"
	cell -q run "$1"
	build move/staff.c
	cell db copy --from "$2" --to "$1" staff/shift staff/person
}

@test "rows are copied from engine to engine, and no serial number comes again" {
	engine_choose celldb
	cell -q run celldb
	build move/staff.c
	for name in ada bob gone; do gone=$(./staff $name); done
	cell -q db delete person "$gone"
	cell -q db put person id=1 boss=1 pay=-1e300 big=9007199254740993 rank=CHIEF mark=0x00ff0a22 \
		tags='["", "ü\n"]' word=secret
	cell -q db put shift day=mon person=1 hours=8
	before=$(cell db scan person --json && cell db scan shift --json)
	last=celldb
	for next in "$engine" sqlite; do
		[ "$next" = $last ] || copy_to "$next" $last
		last=$next
	done
	cell -q db drop -f shift
	cell -q db drop -f person
	copy_to celldb sqlite
	[ "$(cell db scan person --json && cell db scan shift --json)" = "$before" ]
	[ "$(./staff eve)" -gt "$gone" ]
}
