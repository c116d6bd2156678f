#!/usr/bin/env bats
# Rows that many change at once, and rows that expire: one program on each kind of table.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/hot_rows"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/site" site
}

teardown() {
	postgres_stop
	node_stop
}

# site SED-SCRIPT: build the program, changed so
site() {
	sed "$1" "$CELL_TOP/tests/integration/celldb/hot_rows/site.c" >site.c
	cellc $flags -o site site.c $libs
}

# compile MEMBERS [ARGUMENTS]: a table with these members besides its key
compile() {
	printf '#include <cell/cell.h>\nstruct [[db::table(%s)]] page { [[db::key]] uint64_t id; %s };\n' \
		"${2:-}" "$1" >site.c
	cellc $flags -c site.c
}

@test "local tables: increments are exact, nobody is aborted, and rows expire" {
	site 's/MODE//'
	site_holds env env env
	until_so 30 grep -q 'event=rows_kept table=session .*referred to by id of audit' "$CELL_RUNDIR/log/celldb.log"
}

@test "PostgreSQL: increments are exact, nobody is aborted, and rows expire" {
	postgres_start
	cell -q run postgres
	site 's/MODE//; s/db::/postgres::/g; 1a#define ANY_ENGINE'
	site_holds env env env
	run ! grep 'relation "cell.tables" does not exist' "$dir/pg.log"
}

@test "db::expires is added to a table with rows, and removed" {
	compile '[[db::index]] int64_t until;'
	cell -q db put page id=1 until=1
	cell -q db put page id=2 until=0
	compile '[[db::index, db::expires]] int64_t until;'
	[ "$(cell db count page)" -eq 1 ]
	until_so 30 prints 1 sh -c "cell db tables --json | jq '.. | .rows? // empty | tonumber'"
	compile '[[db::index]] int64_t until;'
	cell -q db put page id=3 until=1
	[ "$(cell db count page)" -eq 2 ]
	cell -q db verify
}

@test "what cannot count or expire is refused" {
	run -1 compile '[[db::counter]] double n;'
	[[ $output = *"db::counter: 'n' is not an integer"* ]]
	run -1 compile '[[db::counter]] int64_t n;' 'replicate = "gossip"'
	[[ $output = *"'n' lacks db::merge(sum)"* ]]
	run -1 compile '[[db::expires]] int32_t until;'
	[[ $output = *"db::expires: 'until' says when its row expires, so it must be a cell_time"* ]]
	run -1 compile '[[db::expires]] int64_t until;' 'replicate = "gossip"'
	[[ $output = *'the rows of a gossip table cannot expire'* ]]
}

@test "db::expires is refused for times in another unit" {
	local soon=$((EPOCHSECONDS + 3600)) time
	compile '[[db::index]] int64_t until;'
	cell -q db put page id=1 until="${soon}000000"
	for time in "$soon" "${soon}000" "${soon}000000000"; do
		cell -q db put page id=2 until="$time"
		run -1 compile '[[db::index, db::expires]] int64_t until;'
		[[ $output == *"db::expires: 'until' of site/page has times that look like"* ]]
	done
	cell -q db put page id=2 until="${soon}000000"
	compile '[[db::index, db::expires]] int64_t until;'
	[ "$(cell db count page)" -eq 2 ]
}
