#!/usr/bin/env bats
# Nested columns and long indexes in commands, services and replicated tables. The folder
# engines has what all databases share.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/columns" columns
}

teardown() {
	node_stop
}

# passes NAME SCRIPT: that program of the engines' suite, after sed has edited it
passes() {
	cp "$BATS_TEST_DIRNAME/../engines/columns/check.h" .
	sed "$2" "$BATS_TEST_DIRNAME/../engines/columns/$1.c" >"$1.c"
	cellc $flags -DQUERIES -o "$1" "$1.c" $libs
	"./$1"
}

@test "shards merge descending and long indexes" {
	passes indexes 's/db::table/&(replicate = "sharded", key = feed)/; s/, long = true//'
}

@test "a gossip table has nested columns" {
	passes nested 's/db::table/&(replicate = "gossip")/'
}

@test "commands and crud methods take nested columns and long URLs" {
	printf '[cell]\nname = columns\nexec = %s/links\n[uses]\ncelldb = app macro\n' "$PWD" >columns.cell
	cp "$CELL_TOP/tests/formats/store-1/links.c" .
	cellc $flags -o links links.c $main $libs
	cell -q run .
	url=$(printf '%09000d' 1)
	cell call columns CreatePage '{"id": 1, "url": "'"$url"'", "size": {"width": 3}, "words": {"b": 2, "a": 1}}'
	cell -q db put page id=2 "url=${url}2" rank=5 'words={"c": 3}'
	run -7 cell db put page id=3 "url=$url" rank=0
	[ "$(cell db get page 1 --json | jq -c '[.size, .words]')" = '[{"width":3},{"a":1,"b":2}]' ]
	[ "$(cell call --json columns GetPage '{"id": 2}' | jq .words.c)" = 3 ]
	run ! cell db put page id=3 url=x rank=0 'size={"widht": 1}'
	[[ $output == *"size: has no member 'widht'"* ]]
	[[ $(cell db describe page) == *"words "*"map"*"rank descending"* ]]
	run -0 cell db sql 'EXPLAIN SELECT url FROM page ORDER BY rank DESC, id LIMIT 1'
	[[ $output == *"index (rank DESC)"* && $output != *"B-TREE"* ]]

	cell db scan page --json >rows.json
	cell db scan page --csv >rows.csv
	for form in json csv; do
		cell -q db put link id=1 "target=$url"
		cell -q db delete page 2
		[ "$(cell db count link)" -eq 1 ]
		cell -q db delete page 1
		[ "$(cell db count link)" -eq 0 ]
		cell -q db put page "--$form" <"rows.$form"
		cell db scan page --json | cmp - rows.json
	done
	[[ $(cell db verify) == *"all good" ]]

	sed -i 's/(descending = true)//' links.c
	[ "$(cell db scan page --index rank --json | jq .id | xargs)" = "2 1" ]
	cellc $flags -c links.c
	[ "$(cell db scan page --index rank --json | jq .id | xargs)" = "1 2" ]
}

@test "renamed and dropped need a table, or a struct in one" {
	cat >a.c <<-'E'
		#include <cell/cell.h>
		struct [[db::dropped("y")]] inner { int32_t x; };
		struct outer { [[db::renamed(from = "b")]] struct inner a; };
	E
	run -1 cellc $flags -c a.c
	[[ $output == *"a.c:2:"*"'inner' is not a table"*"a.c:3:"*"'outer' is not a table"* ]]
	echo 'struct [[db::table]] t { [[db::key]] int32_t id; struct outer o; };' >>a.c
	cellc $flags -c a.c
}

@test "SQL takes no list for text" {
	cat >a.c <<-'E'
		#include <cell/cell.h>
		struct [[db::table]] t { [[db::key]] int32_t id; size_t n_tags; const char *const *tags; };
	E
	cellc $flags -c a.c
	cell -q db put t id=1 'tags=["keep"]'
	run -2 cell db sql --write "DELETE FROM t WHERE tags NOT LIKE '%keep%'"
	[[ $output == *"cannot look into this list"* ]]
	run -2 cell db sql "SELECT id FROM t WHERE tags = '[]'"
	run -2 cell db sql --write 'DELETE FROM t WHERE tags <> $1' '["keep"]'
	run -2 cell db sql --write 'DELETE FROM t WHERE id NOT IN ($1)' '[1, 2]'
	cell db sql --write "DELETE FROM t WHERE id NOT ${output#*write }" '[1, 2]'
	[ "$(cell db count t)" -eq 1 ]
}

@test "SQL takes no nested time or enum for a number" {
	cat >a.c <<-'E'
		#include <cell/cell.h>
		enum kind { A, B };
		struct item { cell_time at; enum kind k; };
		struct [[db::table]] t { [[db::key]] int32_t id; size_t n_l; const struct item *l; };
	E
	cellc $flags -c a.c
	cell -q db put t id=41 'l=[{"at": "2020-01-01T00:00:00Z", "k": "B"}]'
	where() { cell db sql --csv "SELECT id FROM t WHERE $1" "${@:2}"; }
	run -2 where "l -> 0 ->> 'at' < unixepoch() * 1000000"
	[[ $output == *"write unixepoch(l -> 0 ->> 'at') * 1000000 in"* ]]
	run -2 where "json_extract(l, '\$[0].k') = 1"
	run -2 where "l -> 0 ->> 'k' = \$1" 1
	[[ $(where "unixepoch(l -> 0 ->> 'at') * 1000000 < unixepoch() * 1000000 AND l -> 0 ->> 'k' = 'B'") == *41* ]]
}
