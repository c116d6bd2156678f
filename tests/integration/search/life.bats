#!/usr/bin/env bats
# An index follows its table through changes, renames and restores, and goes with it.

load shop
load "$CELL_TOP/tests/lib/follow"

setup() { shop_setup; }

teardown() {
	postgres_stop
	node_stop
}

# How many tables or files the indexes have.
stored() {
	if [ "$ns" = db ]; then
		find "$CELL_STATEDIR/search/cell-index" -type f | wc -l
	else
		sql "SELECT count(*) FROM pg_tables WHERE schemaname = 'cell_search'"
	fi
}

changes_renames_and_goes() {
	local renamed='s/db::table/db::table("item"), db::renamed(from = "product")/'

	cp shop old
	./shop put 20 'Running socks'
	shop_build "$renamed; s/language = \"english\"//"
	table=item finds 20 --all running socks
	table=item finds '' sock --no-typos
	[[ $(./old find socks) == 'Running socks'* ]]
	until_so 30 prints item listed .table

	shop_build "$renamed"
	table=item finds 20 --all runs sock

	shop_build "$renamed; s/, search::index([^)]*)//; s/\[\[search::[^]]*\]\]//; /^#define WORDS/,\$c int main(void) {}"
	until_so 30 prints '' listed .table
	[ "$(stored)" = 0 ]
	run ! ./old find socks
	[[ $output == *"has no search::index now"* ]]
	cell health search
}

@test "PostgreSQL passes the same checks, and its index sees what psql writes" {
	on_postgres
	suite 's/db::table/&, db::outside_writes/'
	sql "UPDATE product SET id = 30, name = 'Purple hat' WHERE id = 3"
	finds 30 purple hat
	[ "$(listed .rows)" = 6 ]

	sql "DO \$\$ BEGIN EXECUTE (SELECT format('ALTER TABLE cell_search.%I ADD CHECK (false) NOT VALID', tablename)
		FROM pg_tables WHERE tablename LIKE '%docs'); END \$\$"
	./shop put 31 'Purple coat'
	run ! cell search --wait product coat
	run -4 cell search product coat
	[[ $output == *"the index of 'product' cannot be written"* ]]
	run -8 cell health search
	[[ $output == *"the index of shop/product cannot be written"* ]]
	./shop delete 31

	# The cell finds out that its tables are gone, and makes them again.
	sql "DROP SCHEMA cell_search CASCADE" 2>/dev/null
	until_so 30 prints 30 ids purple
	cell health search
	changes_renames_and_goes
}

@test "the old copy stops answering when the new one cannot be built" {
	on_postgres
	shop_build
	./shop put 1 apple
	finds 1 apple
	sql "CREATE FUNCTION deny() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';
		CREATE EVENT TRIGGER deny ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION deny()"
	cell -q search --rebuild product
	./shop put 2 whale
	until_so 30 eval '! cell health search'
	run -4 cell search product whale
	[[ $output == *"the index of 'product' is stalled"* ]]
	sql 'DROP EVENT TRIGGER deny'
	[ "$(cell search --json product whale | jq .total)" = 1 ]
}

@test "an index outlasts a restart, damage and a restore, and ends with its declaration" {
	shop_build
	./shop fill
	finds 3 hat
	cell -q retire search
	./shop put 8 'Straw hat'
	finds 8 straw
	[ "$(listed .builds)" = 0 ]
	cell -q run telemetry
	until_so 60 eval 'cell telemetry metrics | grep -q "^cell_search_ready.*product.* 1$"'

	cell -q backup "$dir/node.tar"
	tar -tf "$dir/node.tar" >saved
	grep -q search/declared/celldb+shop+product.index saved
	run ! grep search/cell-index/ saved

	# The restored database passes the index's position before the index looks.
	cell -q db backup "$dir/tables"
	./shop delete 8
	./shop put 9 Lost
	finds 9 lost
	cell -q disable search
	cell -q disable celldb
	mv "$CELL_STATEDIR/celldb" "$dir/away"
	cell -q db restore "$dir/tables"
	cell -q enable celldb
	for id in 10 11 12 13; do ./shop put "$id" Later; done
	cell -q enable search
	finds 8 straw
	[ "$(cell search --json product lost | jq .total)" = 0 ]

	cell -q disable search
	for file in "$CELL_STATEDIR"/search/cell-index/*.db; do echo damaged >"$file"; done
	cell -q enable search
	finds 8 straw

	# With these pages gone, the file still opens.
	cell -q disable search
	for file in "$CELL_STATEDIR"/search/cell-index/*.db; do
		dd if=/dev/zero of="$file" bs=4096 seek=2 count=6 conv=notrunc
	done
	cell -q enable search
	[ "$(cell search --json product straw | jq .total)" = 1 ]

	cell -q disable celldb
	until_so 60 eval '! cell health search'
	run -8 cell health search
	[[ $output == *"the index of shop/product gets no changes"* ]]
	cell -q enable celldb
	until_so 60 cell health search
	changes_renames_and_goes
}

@test "a renamed program keeps its search, and only readers of the table may search it" {
	shop_build 's/db::table/&, db::reader("clerk"), db::movable(to = "store")/'
	./shop fill
	cp "$BATS_TEST_DIRNAME/visitor.c" .
	cellc $flags -o visitor visitor.c $main "$CELL_BUILD/lib/libcell-search.a" $libs
	for name in clerk stranger; do
		mkdir "$dir/$name"
		cp visitor "$dir/$name"
		printf '[cell]\nexec = visitor\n[uses]\nsearch = app\n' >"$dir/$name/$name.cell"
		cell -q run "$dir/$name"
	done
	cell call clerk try
	run ! cell call stranger try
	[[ $output == *"'stranger' may not read this table"* ]]

	project_enter "$dir/store" store
	shop_build 's,db::table,&\, db::renamed(from = "shop/product"),'
	[[ $(./shop find hat) == 'Red hat'* ]]
	until_so 30 prints store listed .store
}

@test "a raft table can be waited for, and a sharded one says that it cannot" {
	shop_build 's/db::table/&(replicate = "raft")/'
	./shop fresh
	project_enter "$dir/wide" wide
	shop_build 's/db::table/&(replicate = "sharded", key = id)/'
	./shop fill
	until_so 60 eval 'cell search wide/product hat | grep -q "Red hat"'
	run ! ./shop fresh
	[[ $output == *"is sharded"* ]]
}

@test "the build refuses what cannot be indexed" {
	cat >wrong.c <<-'C'
		#include <cell/cell.h>
		#include <cell/search.h>
		struct [[cell::message, db::table, search::index]] a {
			[[db::key, search::text]] uint64_t id;
			[[db::encrypted, search::text]] const char *note;
			[[cell::secret, search::filter]] const char *pin;
		};
		struct [[db::table, search::index]] b { [[db::key, search::filter]] uint64_t id; };
	C
	run -1 cellc --start $flags -c wrong.c
	[[ $output == *"wrong.c:4:"*"'id' is not text"*"wrong.c:5:"*"'note' is encrypted"*"'pin' is secret"* ]]
	[[ $output == *"no member has search::text"* ]]
	cat >wrong.c <<-'C'
		#include <cell/cell.h>
		#include <cell/search.h>
		struct [[search::index]] c { int id; };
		struct [[db::table, search::index("englsh")]] d { [[db::key, search::text(0)]] const char *id; };
		struct [[db::table]] e { [[db::key, search::text]] const char *id; };
	C
	run -1 cellc --start $flags -c wrong.c
	[[ $output == *"'c' is not a table"*'did you mean "english"'*"'e' has no index"* ]]
	[[ $output == *"a weight is from 1 to 100"* ]]
}

@test "the example of the manual runs as typed" {
	cd "$dir"
	follow search-macros.7 EXAMPLES
}
