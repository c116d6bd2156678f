#!/usr/bin/env bats
# Rows that row security hides or keeps, and rows that a child table adds.
# shellcheck disable=SC2086,SC2154,SC2016 # variables of the helpers; lists of words; backticks

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	sql 'CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app'
	sed -i 's/^user = .*/user = app/' "$PG_STATE/postgres.conf"
	cell -q run postgres
	project_enter "$dir/shop" shop
}

teardown() {
	postgres_stop
	node_stop
}

# build MEMBERS [FUNCTIONS BODY]: $table has the attribute of the struct
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[${table:-postgres::table}]] item { [[postgres::key]] int32_t id; $1 };
		${2:-}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			int err = 0;

			${3:-}
			return cell_exit(call, err);
		}
	C
	cellc --start $flags -o shop shop.c $libs
}

as_app() { PGUSER=app sql "$1"; }
rows() { sql 'SELECT id, v FROM item ORDER BY 1, 2' | paste -sd' '; }
secure() { sql "ALTER TABLE item ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; $1"; }
hide_second() { secure 'CREATE POLICY own ON item USING (id = 1)'; }

# needs_all COMMAND...
needs_all() {
	run ! "$@"
	[[ $output == *'this needs every row: '*item*'`ALTER ROLE "app" BYPASSRLS` as a superuser'* ]]
}

# finds_two COMMAND...
finds_two() {
	run ! "$@"
	[[ $output == *'item has several rows with id 1: a table inherits from it'* ]]
}

@test "a migration that must see every row is refused under row security" {
	local first='bool has_v; [[postgres::varchar(20)]] const char *v;'

	build "$first"
	sql "INSERT INTO item VALUES (1, NULL), (2, 'theirs')"
	hide_second
	needs_all build 'bool has_v; [[postgres::varchar(3)]] const char *v;'
	needs_all build ''
	[ "$(rows)" = '1| 2|theirs' ]

	# These read no row.
	build "$first"
	build "$first bool has_n; int32_t n;"
	./shop

	sql 'ALTER ROLE "app" BYPASSRLS'
	build 'bool has_v; [[postgres::varchar(6)]] const char *v; bool has_n; int32_t n;'
	[ "$(rows)" = '1| 2|theirs' ]
}

@test "so are encryption, a new key and a copy" {
	build 'const char *v;'
	cell db put item id=2 v=theirs
	hide_second
	needs_all build '[[postgres::encrypted]] const char *v;'
	sql 'ALTER TABLE item NO FORCE ROW LEVEL SECURITY'
	build '[[postgres::encrypted]] const char *v;'
	cell db get item 2 | grep theirs

	secure ''
	needs_all cell postgres rotate-key
	cat >other.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] item { [[db::key]] int32_t id; [[db::encrypted]] const char *v; };
		int main(void) { return 0; }
	C
	cellc --start $flags -o shop other.c $libs
	needs_all cell db copy --from postgres --to celldb shop/item
}

@test "an export and a forget name the table whose rows they cannot see" {
	table='postgres::table, security::subject(id)'
	build '[[security::pii]] const char *v;' '' 'err = item_insert(call, &(struct item){ 2, "theirs" });'
	./shop
	hide_second
	needs_all cell security export shop/item:2
	cell security export --partial shop/item:2 | grep '^missing: table shop/item: this needs every row'
	# This subject has no key.
	sql 'INSERT INTO item (id) VALUES (3)'
	needs_all cell security forget --yes shop/item:3
	run cell security forget --yes shop/item:2
	[[ $output == *'table shop/item'*'this needs every row'* ]]
}

@test "BYPASSRLS also reaches the statements that were prepared without it" {
	build 'const char *v;'
	sql "INSERT INTO item VALUES (1, 'a'), (2, 'theirs')"
	hide_second
	cell db scan item
	cell db count item
	sed -i 's/postgres::/db::/g' shop.c
	cellc --start $flags -o shop shop.c $libs
	sql 'ALTER ROLE "app" BYPASSRLS'
	cell db copy --from postgres --to celldb shop/item
	cell db get celldb:shop/item 2 | grep theirs
}

@test "a deletion does not count a row that stays, also in a table that Cell made" {
	build 'const char *v;' '[[postgres::exec("DELETE FROM item")]] int clear(struct cell_call *call, uint64_t *ret_n);' \
		'err = clear(call, &(uint64_t){ 0 });'
	sql "INSERT INTO item VALUES (1, 'a'), (2, 'b')"
	secure 'CREATE POLICY sees ON item FOR SELECT USING (true); CREATE POLICY deletes ON item FOR DELETE USING (id = 1)'
	run ! ./shop
	[[ $output == *'row security keeps a row of item'* ]]
	run ! cell db delete item -w true
	[[ $output == *'row security keeps a row of item'*': narrow the condition;'* ]]
	[ "$(rows)" = '1|a 2|b' ]
	run -0 cell db delete item -w 'id == 1'
	[[ $output == *'1 row deleted'* ]]
}

@test "a write names row security if that keeps its row" {
	as_app "CREATE TABLE item (id int PRIMARY KEY, v text NOT NULL); INSERT INTO item VALUES (1, 'a')"
	secure 'CREATE POLICY sees ON item FOR SELECT USING (true)'
	table='postgres::table(external = true)'
	build 'const char *v;' '' 'item_update(call, &(struct item){ 1, "b" }); puts(cell_error(call)->text);
		err = item_put(call, &(struct item){ 1, "b" });'
	run ! ./shop
	[ "$(grep -c 'item with id 1: row security or a trigger keeps the row' <<<"$output")" = 2 ]
}

@test "a table with children is not adopted, and no key means a child's row too" {
	local child="CREATE TABLE kid () INHERITS (item); INSERT INTO kid VALUES (1, 'kid')"

	as_app "CREATE TABLE item (id int PRIMARY KEY, v text NOT NULL); INSERT INTO item VALUES (1, 'parent'); $child"
	run ! build 'const char *v;'
	[[ $output == *'has tables that inherit from it'* ]]

	as_app 'DROP TABLE kid'
	build 'const char *v;' '' 'err = item_delete(call, 1);'
	as_app "$child"
	finds_two ./shop
	finds_two cell db delete item -w 'v == "kid"'
	finds_two cell db update item -w 'v == "kid"' v=x
	finds_two cell db get item 1
	[ "$(rows)" = '1|kid 1|parent' ]
}

@test "a user who may only read is told so" {
	sql "CREATE TABLE item (id int PRIMARY KEY, v float8 NOT NULL); GRANT SELECT ON item TO app;
		CREATE ROLE reader LOGIN; GRANT SELECT ON item TO reader; GRANT INSERT, UPDATE ON item TO app"
	table='postgres::table(external = true)'
	build 'double v;'
	cell db put item id=1 v=NaN
	[ "$(rows)" = '1|NaN' ]

	sed -i 's/^user = .*/user = reader/' "$PG_STATE/postgres.conf"
	cell -q retire postgres
	run ! cell db count item
	[[ $output == *'cell run postgres'* ]]
	cell -q run postgres
	run ! cell db put item id=2 v=1
	[[ $output == *'may not write this table; run `GRANT INSERT, UPDATE, DELETE ON "public"."item" TO reader`'* ]]
}

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

@test "health fails while hidden rows cannot expire" {
	build '[[postgres::expires]] int64_t v;'
	./shop
	hide_second
	sql 'INSERT INTO item SELECT id, (extract(epoch FROM now()) - 60) * 1000000 FROM generate_series(1, 2) id'
	until_so 30 health_says 'the expiry of shop/item fails'
	needs_all cell health
	[ "$(sql 'SELECT id FROM item')" = 2 ]

	sql 'ALTER ROLE "app" BYPASSRLS'
	until_so 30 cell health
	until_so 30 prints '' rows
}

@test "a migration drops no column while row security hides the rows that use it" {
	build 'bool has_v; const char *v;'
	sql "INSERT INTO item VALUES (1, NULL), (2, 'theirs')"
	hide_second
	needs_all build ''
	[ "$(rows)" = '1| 2|theirs' ]

	sql 'ALTER ROLE "app" BYPASSRLS'
	run ! build ''
	[[ $output == *dropped* ]]
	[ "$(rows)" = '1| 2|theirs' ]
}

# gets_end STATUS: several gets, since each connection has its own statements
gets_end() { for _ in {1..20}; do run "-$1" cell db get item 2 || return; done; }

# The cell asks for its right again only after it has acted on the last answer.
has_seen_right() { [ "$(grep -c 'SELECT rolbypassrls' "$dir/pg.log")" -ge 2 ]; }

# PostgreSQL 15.19 and later see to that themselves.
@test "the end of BYPASSRLS soon reaches the prepared statements" {
	build 'const char *v;'
	sql "INSERT INTO item VALUES (1, 'a'), (2, 'theirs')"
	sql 'ALTER ROLE "app" BYPASSRLS'
	hide_second
	cell db get item 2
	sql "ALTER SYSTEM SET log_statement = 'all'"
	sql 'SELECT pg_reload_conf()'
	until_so 30 has_seen_right
	gets_end 0
	sql 'ALTER ROLE "app" NOBYPASSRLS'
	until_so 10 gets_end 3
	sql 'ALTER ROLE "app" BYPASSRLS'
	until_so 10 gets_end 0
}
