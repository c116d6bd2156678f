#!/usr/bin/env bats
# has_x tells a null or missing list in a nested struct from an empty one.
# bats file_tags=engines
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

parts=('{"ids":null,"legs":null}' '{"ids":[],"legs":[]}' '{"ids":[7],"legs":[{"km":1}]}' '{}')
empty=${parts[1]} full=${parts[2]}
rows_sql="INSERT INTO item VALUES (1, '${parts[0]}'), (2, '$empty'), (3, '$full'), (4, '{}')"

# build [EDIT]
build() {
	sed "${1:-}" "$BATS_TEST_DIRNAME/null_nested.c" | sed "$to_engine" >shop.c
	cellc --start $flags -o shop shop.c $libs
}

rows_put() {
	for i in 0 1 2 3; do
		cell db put item id=$((i + 1)) "part=${parts[i]}"
	done
}

table_make() {
	local make='CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, part'
	case $database in
	postgres) sql "$make jsonb NOT NULL); $rows_sql" ;;
	sqlite) sqlite3 owner.db "$make text NOT NULL); $rows_sql" && cell -q sqlite adopt shop owner.db ;;
	mongo) mongo_py "import json
db.item.insert_many({'_id': Int64(i), 'part': json.loads(it)} for i, it in enumerate('${parts[*]}'.split(), 1))" ;;
	esac
}

sorted() { python3 -m json.tool --json-lines --sort-keys --compact | paste -sd' ' | tee /dev/stderr; }
scanned() { cell db scan item --json | jq -c .part | sorted; }

owner_sql() {
	case $database in
	postgres) sql "$1" ;;
	sqlite) sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1" ;;
	esac
}

# stored: as the database's own client reads them
stored() {
	case $database in
	postgres | sqlite) owner_sql 'SELECT part FROM item ORDER BY id' ;;
	mongo) mongo_py "import json
for it in db.item.find().sort('_id'): print(json.dumps(it['part']))" ;;
	esac | sorted
}

# lists_check READER FIRST FIRST_FLIPPED
lists_check() {
	local copies="{} $empty $full {}"
	[ "$(./shop copy)" = '-- 00 11 -- ' ]
	[ "$($1)" = "$2 $empty $full {} $copies" ]
	run ! ./shop hide
	[[ $output == *'legs in item.part has items, but has_legs is false'* ]]
	./shop flip
	[ "$(./shop same)" = '0- -0 -1 0- ' ]
	[ "$($1)" = "$3 {\"legs\":[]} {\"legs\":[{\"km\":1}]} {\"ids\":[]} $copies" ]
}

@test "has_x before a nested list, in a table that Cell made" {
	build
	rows_put
	lists_check scanned '{}' '{"ids":[]}'
}

@test "has_x also works before a nested list of bytes" {
	build 's/const int32_t \*ids/const struct cell_bytes *ids/'
	local parts=("${parts[@]/7/\"aGk=\"}")
	rows_put
	[ "$(./shop copy)" = '-- 00 11 -- ' ]
	[ "$(cell db get item 8 --json | jq -c .part)" = '{}' ]
}

@test "lists that get has_x keep their items, and are there" {
	build '/bool has_/d; s/item.part.has_[a-z]* = .*/(void)0;/; s/item.part.has_[a-z]*/true/'
	rows_put
	build
	[ "$(./shop same)" = '00 00 11 00 ' ]
}

# bats file_tags=engines,not-celldb

@test "has_x before a nested list, in an adopted table" {
	table_make
	build
	lists_check stored "${parts[0]}" '{"ids":[],"legs":null}'
}

@test "has_x before a nested list, in an external table" {
	local edit='s/db::table/&(external = true)/'
	[ $engine != mongo ] || edit+='; s/db::key/&, db::column("_id")/'
	table_make
	build "$edit"
	lists_check stored "${parts[0]}" '{"ids":[],"legs":null}'
}

# statements_check EDIT: each statement must store what it does in the database's own client.
statements_check() {
	local i want statements=(
		"UPDATE item SET part = json_set(part, '$.ids', NULL)"
		"UPDATE item SET part = json_remove(part, '$.ids')"
		"UPDATE item SET part = json_remove(part, '$.legs[0].km')")
	[ $database = sqlite ] || statements=(
		"UPDATE item SET part = jsonb_set(part, '{ids}', 'null')"
		"UPDATE item SET part = part - 'ids'"
		"UPDATE item SET part = part #- '{legs,0,km}'")
	statements+=('UPDATE item SET part = part' 'INSERT INTO item (id, part) SELECT id + 4, part FROM item')
	table_make
	for i in "${!statements[@]}"; do
		printf '[[db::exec("%s")]] int run_%d(struct cell_call *call);\n' "${statements[i]}" "$i"
	done | sed "$to_engine" >statements.h
	sed "$1" "$BATS_TEST_DIRNAME/null_nested_exec.c" | sed "$to_engine" >shop.c
	cellc --start $flags -o shop shop.c $libs
	for i in "${!statements[@]}"; do
		owner_sql "DELETE FROM item; $rows_sql; ${statements[i]}"
		want=$(stored)
		for how in alone transaction; do
			owner_sql "DELETE FROM item; $rows_sql"
			./shop $how "$i"
			[ "$(stored)" = "$want" ]
		done
	done
}

# bats test_tags=not-mongo
@test "an exec stores the JSON that its SQL makes, in an external table" {
	statements_check 's/db::table/&(external = true)/'
}

# bats test_tags=not-mongo
@test "an exec stores the JSON that its SQL makes, in an adopted table" {
	statements_check 's/db::table/&/'
}

# bats test_tags=not-mongo
@test "a put keeps a column that is JSON's null, and SQL can still make it NULL" {
	local type=text
	[ $database = sqlite ] || type=jsonb
	local make="CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, n bigint NOT NULL, part $type);
		INSERT INTO item VALUES (1, 0, 'null'), (2, 0, 'null'), (3, 0, 'null'), (4, 0, 'null'), (5, 0, NULL)"
	case $database in
	postgres) sql "$make" ;;
	sqlite) sqlite3 owner.db "$make" && cell -q sqlite adopt shop owner.db ;;
	esac
	sed "$to_engine" >shop.c <<-'C'
		#include <cell/cell.h>
		struct part { int32_t km; };
		struct [[db::table(external = true)]] item { [[db::key]] int64_t id; int64_t n; const struct part *part; };
		[[db::exec("UPDATE item SET part = NULL WHERE id = 3")]] int clear(struct cell_call *call);
		static int raise_n(struct cell_call *call, int64_t id)
		{
			struct item item;
			int err = item_get(call, id, &item);

			item.n++;
			return err ?: item_put(call, &item);
		}
		[[db::atomic]] static int raise_two(struct cell_call *call) { return raise_n(call, 2) ?: raise_n(call, 5); }
		int main(void)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, raise_n(call, 1) ?: raise_two(call) ?: clear(call));
		}
	C
	cellc --start $flags -o shop shop.c $libs
	./shop
	printf 'id,n,part\n4,0,\n' | cell db put item --csv
	run -0 owner_sql "SELECT n || coalesce(CAST(part AS text), '-') FROM item ORDER BY id"
	[ "${lines[*]}" = '1null 1null 0- 0- 1-' ]
}

# bats test_tags=not-mongo
@test "an export as CSV keeps the owner's JSON, and one as JSON warns" {
	local want
	table_make
	owner_sql "INSERT INTO item VALUES (5, 'null'), (6, '{\"legs\":[{}]}')"
	build 's/db::table/&(external = true)/'
	want=$(stored)
	cell db scan item --csv >rows
	owner_sql 'DELETE FROM item'
	cell db put item --csv <rows
	[ "$(stored)" = "$want" ]
	owner_sql "UPDATE item SET part = '{\"legs\":null}'"
	cell db put item --csv <rows
	[ "$(stored)" = "$want" ]
	run -0 cell -q db scan item --json
	[[ $output == *'warning: item.part is read as its struct'* ]]
	[ "$(eval "$(grep -o 'cell db scan [^ ]* --csv' <<<"$output")")" = "$(<rows)" ]
	run -0 cell db get item 3 --json
	[[ $output != *warning* ]]
}

# MongoDB's cell converts a document itself, so there health tells.
@test "a nested member without has_x tells that it has read a null" {
	local external='s/db::table/&(external = true)/' want='level=warn*null_as_zero*member=part.ids'
	table_make
	[ $database != mongo ] || external+='; s/db::key/&, db::column("_id")/' want="member 'part.ids' of table"
	build "$external"
	[[ $(./shop same 2>&1; cell health 2>&1) != *$want* ]]
	build "$external; /bool has_/d; /item.part.has_[a-z]* = /d; /\"hide\"/d; s/item.part.has_[a-z]*/true/"
	output=$(./shop same 2>&1; cell health 2>&1)
	[[ $output == *$want* && $output == *${want/ids/legs}* ]]
	build "$external"
	[[ $(./shop same 2>&1; cell health 2>&1) != *$want* ]]
}

# partial_check EDIT: the owner's EDIT adds what the struct lacks
partial_check() {
	local external='s/db::table/&(external = true)/'
	[ $database != mongo ] || external+='; s/db::key/&, db::column("_id")/'
	table_make
	build "$external"
	[[ $(cell db scan item --csv 2>&1) != *'its struct lacks'* ]]
	"$@"
	until_so 30 warns_of_partial
	[[ $(cell db scan item 2>&1) != *warning* ]]
}

warns_of_partial() { [[ $(cell db scan item --csv 2>&1) == *'warning: item has columns or fields that its struct lacks'* ]]; }

@test "an export warns of a column that the struct lacks" {
	if [ $database = mongo ]; then
		partial_check mongo_py "db.item.update_one({'_id': 2}, {'\$set': {'n': 1}})"
	else
		partial_check owner_sql 'ALTER TABLE item ADD n bigint'
	fi
}

# bats test_tags=not-postgres,not-sqlite
@test "an export warns of a nested field that the struct lacks" {
	partial_check mongo_py "db.item.update_one({'_id': 2}, {'\$set': {'part.n': 1}})"
}

# bats test_tags=not-postgres,not-sqlite
@test "an export of an owner's collection warns of a null, and not of a missing field" {
	table_make
	mongo_py "db.item.update_one({'_id': 2}, {'\$set': {'n': None}})"
	build 's/db::table/&(external = true)/; s/db::key/&, db::column("_id")/; s/struct part part;/& bool has_n; int64_t n;/'
	for form in --json --csv; do
		run -0 cell -q db scan item $form
		[[ $output == *'item.part has a null'*'item.n has a null'* ]]
		run -0 cell -q db scan item $form -w 'id > 2'
		[[ $output != *warning* ]]
	done
}

# bats test_tags=not-postgres,not-sqlite
@test "an import into an owner's collection warns that it leaves out nulls" {
	table_make
	build 's/db::table/&(external = true)/; s/db::key/&, db::column("_id")/; s/struct part part;/& bool has_n; int64_t n;/'
	run -0 cell -q db put item --json <<<'{"id":5,"part":{"ids":[1]},"n":1}'
	[[ $output != *warning* ]]
	run -0 cell -q db put item --json <<<'{"id":6,"part":{"ids":null},"n":null}'
	[[ $output == *'leaves out the nulls of item.part'*'leaves out the nulls of item.n'* ]]
}

# Only MongoDB's pull writes nested structs.
# bats test_tags=not-postgres,not-sqlite
@test "pull writes has_x before a nested list that some documents lack" {
	table_make
	mongo_py "db.item.update_many({}, {'\$set': {'part.all': [1]}})"
	cell mongo pull item | tee tables.h
	grep -A1 -x '	bool has_ids;' tables.h | grep -x '	size_t n_ids;'
	grep -A1 -x '	bool has_legs;' tables.h | grep -x '	size_t n_legs;'
	[[ $(<tables.h) == *n_all* && $(<tables.h) != *has_all* ]]
	printf '#include "tables.h"\nint main(void) { return 0; }\n' >pulled.c
	cellc $flags -o pulled pulled.c $libs
}
