#!/usr/bin/env bats
# `cell db`, and a struct with has_x, tell a NULL list of an owner's table from an empty one.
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

# lists_build [ARGUMENTS [EDIT]]: the program with has_tags
lists_build() {
	local edit="s/db::table/&${1:-}/; ${2:-}"
	[[ $database != mongo || -z ${1:-} ]] || edit='s/db::key/&, db::column("_id")/;'$edit
	sed "$edit" "$BATS_TEST_DIRNAME/null_lists.c" | sed "$to_engine" >lists.c
	cellc --start $flags -o lists lists.c "$CELL_BUILD/lib/libcell-cache.a" $libs
}

lists() { ./lists "$@" | paste -sd' ' | tee /dev/stderr; }

@test "a table that Cell makes refuses has_x before a list" {
	engine_start
	run ! lists_build
	[[ $output == *has_tags* && $output == *'a list can'* ]]
	# That build has left no table behind. An existing one refuses too.
	item_declare
	run ! lists_build
	[[ $output == *has_tags* && $output == *'a list can'* ]]
	./shop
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

warning="column 'tags' of table *item may be NULL, but the struct reads that as an empty list; put ?bool has_tags;"

@test "a build warns of a list without has_x, and pull writes that" {
	item_make '(external = true)'
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *warning:*$warning* ]]
	run -0 ./shop
	[ -z "$output" ]
	# SQLite declares no arrays, so its pull writes text.
	[ $engine != sqlite ] || return 0
	cell $engine pull item >tables.h 2>notes
	[ ! -s notes ]
	grep -A1 -x '	bool has_tags;' tables.h | grep -x '	size_t n_tags;'
	printf '#include "tables.h"\nint main(void) { return 0; }\n' >pulled.c
	run -0 cellc $flags -o pulled pulled.c $libs
	[[ $output != *NULL* ]]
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
	[[ $output == *$warning* ]]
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

@test "a build warns of an adopted table's list that may be NULL" {
	table_make $engine
	rows_add
	run -0 item_declare
	[ "$(grep -c 'may be NULL, but the struct' <<<"$output")" = 1 ]
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *$warning* ]]
}

changed='[] null null ["a"]'

# lists_check [ARGUMENTS]
lists_check() {
	table_make $engine
	rows_add
	run -0 lists_build "$@"
	[[ $output != *NULL* ]]
	[ "$(lists) $(lists get)" = "$original null [] [\"a\"]" ]
	[ "$(lists find)" = 'null []' ]
	[ "$(lists copy)" = "$original" ]
	stored_are "$original $original"
	./lists again
	stored_are "$original $original"
	./lists change
	stored_are "$changed $original"
	run ! ./lists hide
	[[ $output == *'item.tags has items, but has_tags is false'* ]]
}

@test "has_x reads and writes NULL in an external table" {
	lists_check '(external = true)'
}

@test "has_x reads and writes NULL in an adopted table" {
	lists_check
}

@test "a transaction reads its own NULL and empty lists" {
	item_make '(external = true)'
	lists_build '(external = true)'
	[ "$(lists atomic)" = "[] $changed" ]
	stored_are "$changed"
}

@test "a change from NULL to an empty list is a conflict" {
	item_make '(external = true)'
	lists_build '(external = true)'
	mkfifo go
	./lists conflict <>go >said 2>&1 3>&- &
	reader=$!
	until_so 30 grep -q read said
	cell db put item id=1 'tags=[]'
	echo >go
	status=0
	wait $reader || status=$?
	cat said
	[ $status != 0 ]
	stored_are '[] [] ["a"] null'
}

@test "a watch and a cache tell NULL from an empty list" {
	local edit='s/db::find/&, cache::table("1h")/'
	engine_has sees-all-writes || edit="s/db::find/&, db::outside_writes/; $edit"
	table_make $engine
	rows_add
	lists_build '' "$edit"
	[ "$(lists get)" = 'null [] ["a"]' ]
	[ "$(lists watch)" = 'null [] [] null ["a"] null null ["a"]' ]
	[ "$(lists get)" = '[] null null' ]
}

@test "cell db and an older program keep NULL in a table that has got has_x" {
	item_make
	lists_build
	[ "$(lists)" = "$original" ]
	./shop write
	stored_are "$original"
	[ "$(cell db scan item --json | tee rows.json | tags_of)" = "$original" ]
	cell db put item <rows.json
	[ "$(put id=1 name=b) $(put id=2 name=b)" = 'null []' ]
	cell db update item --where true name=c
	stored_are "$original"
	[ "$(put id=1 'tags=[]') $(put id=2 tags=NULL)" = '[] null' ]
	stored_are '[] null ["a"] null'
}

@test "a program with has_x never misreads a table that has lost it" {
	table_make $engine
	rows_add
	lists_build
	item_declare
	if [ $engine = postgres ]; then
		[ "$(lists)" = "$original" ]
	else
		run ! ./lists
		[[ $output == *'item.tags with has_tags'* ]]
	fi
	lists_build '' 's/"again"/"once more"/'
	[ "$(lists)" = "$original" ]
}

@test "has_x is refused where a list cannot be NULL" {
	local edit
	table_make $engine
	for edit in 's/db::find/cell::message/' 's/const char \*const \*tags/[[db::encrypted]] &/'; do
		run ! lists_build '' "$edit"
		[[ $output == *has_tags* && $output == *'list can'*' be NULL'* ]]
	done
}

@test "has_x is refused before a personal list" {
	table_make $engine
	run ! lists_build '' 's/db::find/&, security::subject(id)/; s/const char \*const \*tags/[[security::pii]] &/'
	[[ $output == *'a personal list cannot be NULL; remove has_tags'* ]]
}

# bats test_tags=not-mongo
@test "queries and RETURNING fill has_x, for numbers and times too" {
	table_make $engine
	rows_add
	case $engine in
	postgres) sql "ALTER TABLE item ADD sizes int[], ADD times timestamptz[]; UPDATE item SET sizes = '{}' WHERE id = 1" ;;
	sqlite) lite "ALTER TABLE item ADD sizes text; ALTER TABLE item ADD times text; UPDATE item SET sizes = '[]' WHERE id = 1" ;;
	esac
	[ $engine = postgres ] || to_engine="s/, atomic = true//; $to_engine"
	sed "$to_engine" >lists.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[db::table(external = true)]] item {
			[[db::key]] int64_t id; const char *name;
			bool has_tags; size_t n_tags; const char *const *tags;
			bool has_sizes; size_t n_sizes; const int32_t *sizes;
			bool has_times; size_t n_times; const cell_time *times;
		};
		[[db::query("SELECT * FROM item WHERE id = $1", atomic = true)]]
		int ask(struct cell_call *call, int64_t id, struct item *ret);
		[[db::exec("UPDATE item SET tags = (SELECT tags FROM item WHERE id = $2) WHERE id = $1 RETURNING *")]]
		int take(struct cell_call *call, int64_t id, int64_t from, struct item *ret);
		static struct item it;
		static int say(int err) { printf("%d%d%d\n", it.has_tags, it.has_sizes, it.has_times); return err; }
		[[db::atomic]] static int swap(struct cell_call *call)
		{
			return say(take(call, 1, 2, &it)) ?: say(take(call, 2, 4, &it)) ?:
				say(item_get(call, 1, &it)) ?: say(item_get(call, 2, &it)) ?: say(ask(call, 2, &it));
		}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			int err = say(ask(call, 1, &it)) ?: say(ask(call, 2, &it)) ?: swap(call) ?: say(take(call, 3, 4, &it));

			it.has_sizes = it.has_times = true;
			it.n_sizes = it.n_times = 1;
			it.sizes = &(int32_t){ 7 };
			it.times = &(cell_time){ 1234567 };
			err = err ?: item_put(call, &it) ?: say(item_get(call, 3, &it));
			return cell_exit(call, err ?: it.sizes[0] != 7 || it.times[0] != 1234567);
		}
	C
	cellc --start $flags -o lists lists.c $libs
	run -0 ./lists
	[ "$(xargs <<<"$output")" = '010 100 110 000 110 000 000 000 011' ]
	stored_are '[] null null null'
	sed -i 's/int ask(struct cell_call \*call,/& bool has_ids, size_t n_ids, const int64_t *ids,/' lists.c
	run ! cellc $flags -o lists lists.c $libs
	[[ $output == *'a list that is a parameter cannot be NULL; remove has_ids'* ]]
}

# query_build ARGUMENTS HAS_IN_TABLE HAS_IN_RESULT
query_build() {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table$1]] item { [[db::key]] int64_t id; const char *name; $2 size_t n_tags; const char *const *tags; };
		struct found { $3 size_t n_tags; const char *const *tags; };
		[[db::query("SELECT tags FROM item WHERE id = 1")]]
		int ask(struct cell_call *call, struct found *ret);
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			struct found found;

			return cell_exit(call, ask(call, &found) ?: (int)found.n_tags);
		}
	C
	cellc --start $flags -Wno-error -o shop shop.c $libs
}

# bats test_tags=not-mongo,not-postgres
@test "a build warns of a result that reads NULL as empty, and the program runs" {
	table_make $engine
	rows_add
	run -0 query_build '' 'bool has_tags;' ''
	[[ $output == *warning:*"'tags' may be NULL, but the result"*'"bool has_tags;" before n_tags'* ]]
	./shop
	run -0 query_build '' 'bool has_tags;' 'bool has_tags;'
	[[ $output != *NULL* ]]
}

# bats test_tags=not-mongo
@test "a program logs that a result has read NULL as empty" {
	table_make $engine
	rows_add
	query_build '' 'bool has_tags;' ''
	run -0 ./shop
	[[ $output == *level=warn*null_as_empty*'SELECT tags FROM item'*column=1*has_x* ]]
	query_build '' 'bool has_tags;' 'bool has_tags;'
	[ -z "$(./shop 2>&1)" ]
}

# bats test_tags=not-mongo
@test "a released query of a list that may be NULL builds with -Werror, and runs" {
	table_make $engine
	rows_add
	query_build '(external = true)' '' ''
	run -0 cellc $flags -Werror -o shop shop.c $libs
	[[ $output == *$warning* && $output != *'but the result'* ]]
	./shop
}
