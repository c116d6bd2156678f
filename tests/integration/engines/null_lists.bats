#!/usr/bin/env bats
# `cell db` tells a NULL list of an owner's table from an empty one.
# bats file_tags=engines
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	engine_stop
	node_stop
}

lite() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }

# table_make ENGINE: it has no rows
table_make() {
	local columns='id bigint NOT NULL PRIMARY KEY, name text NOT NULL, tags text'
	engine_choose $1
	engine_start
	case $1 in
	postgres) sql "CREATE TABLE item (${columns}[])" ;;
	sqlite) sqlite3 owner.db "CREATE TABLE item ($columns)" && cell -q sqlite adopt shop owner.db ;;
	esac
}

rows_add() {
	case $database in
	postgres) sql "INSERT INTO item VALUES (1, 'a', NULL), (2, 'a', '{}'), (3, 'a', '{a}'), (4, 'a', NULL)" ;;
	sqlite) lite "INSERT INTO item VALUES (1, 'a', NULL), (2, 'a', '[]'), (3, 'a', '[\"a\"]'), (4, 'a', NULL)" ;;
	mongo) mongo_py "db.item.insert_many({'_id': Int64(i), 'name': 'a', **more} for i, more in
	enumerate([{'tags': None}, {'tags': []}, {'tags': ['a']}, {}], 1))" ;;
	esac
}

# item_declare [ARGUMENTS]
item_declare() {
	local key=
	[[ $database != mongo || -z ${1:-} ]] || key=', db::column("_id")'
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table${1:-}]] item { [[db::key$key]] int64_t id; const char *name; size_t n_tags; const char *const *tags; };
		[[db::atomic]] static int rename_one(struct cell_call *call, int64_t id)
		{
			struct item item;
			int err = item_get(call, id, &item);

			item.name = "program";
			return err ?: item_put(call, &item);
		}
		int main(int argc, char **)
		{
			struct cell_call *call = cell_open("shop");
			struct item item;
			uint64_t n;

			if (argc == 1)
				return cell_exit(call, item_count(call, &n));
			/* The second put takes the first one's commit for the row's version. */
			return cell_exit(call, rename_one(call, 1) ?: rename_one(call, 2) ?: item_get(call, 4, &item) ?:
				(item.name = "x", item_put(call, &item)) ?: (item.name = "y", item_put(call, &item)));
		}
	C
	cellc --start $flags -o shop shop.c $libs
	./shop
}

# item_make [ARGUMENTS]
item_make() {
	table_make $engine
	rows_add
	item_declare "$@"
}

# stored_are LISTS: as the database's own client reads them
stored_are() {
	local stored
	case $database in
	postgres) stored=$(sql "SELECT coalesce(to_json(tags), 'null') FROM item ORDER BY id") ;;
	sqlite) stored=$(lite "SELECT coalesce(tags, 'null') FROM item ORDER BY id") ;;
	mongo) stored=$(mongo_py "import json
for it in db.item.find().sort('_id'): print(json.dumps(it.get('tags')))") ;;
	esac
	[ "$(paste -sd' ' <<<"$stored" | tee /dev/stderr)" = "$1" ]
}

tags_of() { jq -c "${1:-.tags}" | paste -sd' ' | tee /dev/stderr; }
put() { cell db put item --json "$@" | tags_of; }
original='null [] ["a"] null'

@test "a table that Cell made stores a missing list as an empty one" {
	engine_start
	item_declare
	cell db put item id=1 name=a
	[ "$(cell db get item 1 --json | tags_of)" = '[]' ]
}

# Only the other engines have owners' tables.
# bats file_tags=engines,not-celldb

@test "scanned rows go back unchanged" {
	item_make '(external = true)'
	[ "$(cell db scan item --json | tee rows.json | tags_of)" = "$original" ]
	cell db scan item --csv >rows.csv
	for clears in false true; do
		! $clears || cell db delete item --where true
		cell db put item <rows.json
		stored_are "$original"
		! $clears || cell db delete item --where true
		cell db put item --csv <rows.csv
		stored_are "$original"
	done
}

@test "a put prints the list that it has stored" {
	item_make '(external = true)'
	[ "$(put id=1 name=b) $(put id=2 name=b)" = 'null []' ]
	stored_are "$original"
	[ "$(put id=1 'tags=[]') $(put id=2 tags=NULL) $(put id=3 tags=NULL)" = '[] null null' ]
	[ "$(put id=5 name=c tags=NULL) $(put id=6 name=c 'tags=[]')" = 'null []' ]
	stored_are '[] null null null null []'
	[[ $(cell db put item id=4 name=d) == *NULL* ]]
	cell db update item --where 'id <= 2' name=e
	cell db update item --where 'id == 4' 'tags=[]'
	cell db update item --where 'id == 6' tags=NULL
	stored_are '[] null null [] null null'
}

@test "a watch shows NULL, and a program keeps it" {
	item_make
	timeout 60 cell db watch item --json --limit 7 >changes.json 2>json.err 3>&- &
	as_json=$!
	timeout 60 cell db watch item --limit 7 >changes 2>text.err 3>&- &
	as_text=$!
	until_so 30 grep -q watching json.err
	until_so 30 grep -q watching text.err
	./shop write
	stored_are "$original"
	cell db put item id=1 'tags=[]'
	cell db put item id=2 tags=NULL
	cell db put item id=5 name=b tags=NULL
	wait $as_json $as_text
	[ "$(tags_of '[.before.tags, .row.tags]' <changes.json)" = \
		'[null,null] [[],[]] [null,null] [null,null] [null,[]] [[],null] [null,null]' ]
	[[ $(<changes) == *'id=1 tags=NULL -> []'*'id=2 tags=[] -> NULL'* ]]
}

@test "a copy keeps NULL in another owner's table, in both directions" {
	local other=sqlite
	[ $engine != sqlite ] || other=postgres
	item_make '(external = true)'
	table_make $other
	item_declare '(external = true)'
	cell db copy shop/item --from $engine --to $other
	stored_are "$original"

	case $other in
	postgres) sql "UPDATE item SET tags = CASE id WHEN 1 THEN '{}'::text[] END" ;;
	sqlite) lite "UPDATE item SET tags = CASE id WHEN 1 THEN '[]' END" ;;
	esac
	cell db copy shop/item --from $other --to $engine --force
	engine_choose $engine
	stored_are '[] null null null'
}

@test "a copy warns that Cell's own table has no NULL list, and export refuses" {
	item_make
	run ! cell db export shop/item --sqlite out.db
	[[ $output == *'cell db scan shop/item --csv'* ]]
	engine_choose celldb
	engine_start
	item_declare
	run -0 cell -q db copy shop/item --from $engine --to celldb
	[[ $output == *'item.tags is NULL in 2 rows'* ]]
	[ "$(cell db scan item --json | tags_of)" = '[] [] ["a"] []' ]
}

warning="column 'tags' of table *item may be NULL, but a struct reads that as an empty list"

@test "pull and a build warn of a list that may be NULL" {
	item_make '(external = true)'
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *warning:*$warning* ]]
	run -0 ./shop
	[ -z "$output" ]
	# SQLite declares no arrays, so its pull writes text.
	[ $engine != sqlite ] || return 0
	cell $engine pull item >tables.h 2>notes
	[[ $(<notes) == *$warning* ]]
	[ "$(grep -o 'NULL in .* reads as empty' tables.h)" = 'NULL in tags reads as empty' ]
}

# bats test_tags=not-mongo
@test "SQL tells a NULL list from an empty one" {
	item_make '(external = true)'
	sed "$to_engine" >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[db::table(external = true)]] item { [[db::key]] int64_t id; const char *name; size_t n_tags; const char *const *tags; };
		[[db::query("SELECT count(*) FROM item WHERE id = $1 AND tags IS NULL")]]
		int null_count(struct cell_call *call, int64_t id, int64_t *ret);
		[[db::exec("INSERT INTO item SELECT $2, name, tags FROM item WHERE id = $1")]]
		int copy(struct cell_call *call, int64_t id, int64_t new_id);
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			int64_t first = 0, second = 0;
			int err = null_count(call, 1, &first) ?: null_count(call, 2, &second);

			printf("%d %d\n", (int)first, (int)second);
			return cell_exit(call, err ?: copy(call, 1, 5) ?: copy(call, 2, 6));
		}
	C
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *$warning*"IS NULL in a $ns::query"* ]]
	[ "$(./shop)" = '1 0' ]
	stored_are "$original null []"
}

@test "a list that cannot be NULL gets no warning" {
	table_make $engine
	case $engine in
	postgres) sql 'ALTER TABLE item ALTER tags SET NOT NULL' ;;
	sqlite) lite 'DROP TABLE item; CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, name text NOT NULL, tags text NOT NULL)' ;;
	mongo) mongo_py "db.item.insert_one({'_id': Int64(1), 'name': 'a', 'tags': ['a']})" ;;
	esac
	run -0 item_declare '(external = true)'
	[[ $output != *NULL* ]]
}

# Only PostgreSQL describes an adopted table.
# bats test_tags=not-sqlite,not-mongo
@test "a build warns of an adopted table's list that may be NULL" {
	table_make $engine
	run -0 item_declare
	[ "$(grep -c 'may be NULL, but a struct' <<<"$output")" = 1 ]
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *$warning* ]]
}
