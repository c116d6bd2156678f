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

@test "a random change keeps all other text of the owner's JSON, or is refused" {
	documents() { PG_BIN=$PG_BIN python3 "$CELL_TOP/tests/lib/owner_documents.py" postgres "$1"; }
	documents fill
	cp "$CELL_TOP/tests/lib/owner_documents.h" .
	cat >doc.c <<-'E'
		#include "owner_documents.h"
		struct [[postgres::table(external = true)]] doc {
			[[postgres::key, postgres::column("_id")]] int32_t id;
			struct home home;
			size_t n_items;
			const struct item *items;
		};
	E
	cellc --start $flags -c doc.c
	documents change
}

@test "each kind of write keeps the nulls and digits of the owner's jsonb" {
	sql "CREATE TABLE note (id integer PRIMARY KEY, n integer NOT NULL, pos jsonb NOT NULL);
		INSERT INTO note VALUES (1, 0, '{\"x\": 1.50, \"zip\": null, \"paid\": false}'), (2, 0, '{\"street\": \"Via\"}')"
	cat >note.c <<-'E'
		#include <cell/cell.h>
		struct pos { int32_t zip; double x; double y; const char *city; };
		struct [[postgres::table(external = true)]] note { [[postgres::key]] int32_t id; int32_t n; struct pos pos; };
		[[postgres::exec("UPDATE note SET n = n + 1")]] int count(struct cell_call *call);
		[[postgres::exec("UPDATE note SET n = n + 1 WHERE id = $1")]] int count_one(struct cell_call *call, int32_t id);
		[[postgres::atomic]] static int move(struct cell_call *call)
		{
			struct note row;
			int err = note_get(call, 1, &row);

			row.pos.y = 0.1;
			return err ?: note_update(call, &row);
		}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, count(call) ?: count_one(call, 1) ?: count_one(call, 2) ?: move(call));
		}
	E
	cellc --start $flags -o note note.c $libs
	./note
	cell db put note id=2 n=7
	cell db update --where true note n=8
	[ "$(sql 'SELECT pos FROM note ORDER BY id')" = '{"x": 1.50, "y": 0.1, "zip": null, "paid": false}
{"street": "Via"}' ]
}

@test "a string in the owner's JSON is no number, unless Cell writes it so" {
	sql 'CREATE TABLE site (id integer PRIMARY KEY, pos jsonb NOT NULL)'
	cat >site.c <<-'E'
		#include <cell/cell.h>
		struct pos { int32_t zip; bool on; double x; uint64_t big; };
		struct [[postgres::table(external = true)]] site { [[postgres::key]] int32_t id; struct pos pos; };
	E
	cellc --start $flags -c site.c
	cell db put site id=1 'pos={"x":"-Infinity","big":"18446744073709551615"}'
	[[ $(cell db get site 1 --json) == *-Infinity*18446744073709551615* ]]
	for pair in zip=00100 on=true x=1.5 big=7; do
		sql "UPDATE site SET pos = jsonb_build_object('${pair%=*}', '${pair#*=}')"
		run ! cell db get site 1
		[[ $output == *"pos.${pair%=*}: a stored string does not fit"* ]]
		run ! cell db put site id=1 'pos={"zip":101}'
		[ "$(sql "SELECT pos ->> '${pair%=*}' FROM site")" = "${pair#*=}" ]
	done
}
