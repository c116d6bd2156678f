#!/usr/bin/env bats
# A nested column in a table that other programs write, too.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
}

teardown() {
	postgres_stop
	node_stop
}

@test "a write keeps the members that only others know" {
	sql "CREATE TABLE note (id integer PRIMARY KEY, pos jsonb NOT NULL);
		INSERT INTO note VALUES (1, jsonb_build_object('zip', 1, 'street', 'Via'))"
	cat >note.c <<-'E'
		#include <cell/cell.h>
		struct pos { int32_t zip; };
		struct [[postgres::table]] note { [[postgres::key]] int32_t id; struct pos pos; };
	E
	cellc --start $flags -c note.c
	cell db put note id=1 'pos={"zip": 1}'
	run -1 cell db put note id=1 'pos={"zip": 2}'
	[[ $output == *"pos: the write would lose members"* ]]
	cell db put note id=2 'pos={"zip": 1}'
	cell db put note id=2 'pos={"zip": 2}'
	cell db delete note 2
	sed -i 's/int32_t zip;/& const char *street;/' note.c
	cellc $flags -c note.c
	[ "$(sql "SELECT pos ->> 'street' FROM note")" = Via ]
}
