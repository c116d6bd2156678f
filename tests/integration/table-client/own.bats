#!/usr/bin/env bats
# Own tables and grants: see cell_own(3).

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
}

teardown() {
	postgres_stop
	node_stop
}

# shop_run [ATTRIBUTE]
shop_run() {
	project_enter "$dir/shop" shop
	cp "$BATS_TEST_DIRNAME/own/notes.h" .
	sed "s/db::table/$table${1:+, $1}/; s/db::/$ns::/g" "$BATS_TEST_DIRNAME/own/shop.c" >shop.c
	cellc --start $flags -o shop shop.c $main $libs
	printf '[cell]\nexec = shop\n[uses]\n%s = app macro\n' "$database" >shop.cell
	cell -q retire shop 2>/dev/null || true
	cell -q run .
}

visitors_run() {
	local name
	if [ ! -e "$BATS_FILE_TMPDIR/visitor" ]; then
		project_enter "$dir/visitor" visitor
		cp "$BATS_TEST_DIRNAME"/own/{visitor.c,notes.h} .
		cellc --start $flags -o "$BATS_FILE_TMPDIR/visitor" visitor.c $main $libs
	fi
	for name in clerk auditor search cache; do
		mkdir "$dir/$name"
		cp "$BATS_FILE_TMPDIR/visitor" "$dir/$name"
		printf '[cell]\nexec = visitor\n[uses]\n%s = app\n' "$database" >"$dir/$name/$name.cell"
		cell -q run "$dir/$name"
	done
}

# try CELL TABLE ID WRITES
try() { cell call "$1" Try "{\"database\": \"$database\", \"table\": \"$2\", \"id\": $3, \"writes\": $4}"; }

# denied TEXT COMMAND...
denied() {
	run ! "${@:2}"
	[[ $output == *"$1"* ]]
}

story() {
	visitors_run
	shop_run "$ns::reader(\"auditor\")"
	# The own table is there before its first use, and its rows commit with the others.
	denied "no cell_notes with id 1" try clerk cell_notes 1 false
	cell call shop Add '{"id": 1, "cents": 5}'
	denied "cents" cell call shop Add '{"id": 2, "cents": -5}'
	try clerk cell_notes 1 false
	denied "no cell_notes with id 2" try clerk cell_notes 2 false

	try auditor cell_notes 1 false
	try auditor item 1 false
	denied "'auditor' may only read table 'cell_notes'" try auditor cell_notes 1 true
	denied "'auditor' may only read table 'item'" try auditor item 1 true
	[ "$ns" != db ] || denied "'auditor' may only read table 'item'" \
		cell call auditor Try '{"database": "celldb", "table": "item", "in_sql": true}'
	denied "may not use it" try clerk item 1 false
	try clerk cell_notes 1 true
	denied "no cell_notes with id 1" try clerk cell_notes 1 false

	# A grant ends with its attribute, and an older source brings it back.
	shop_run
	denied "may not use it" try auditor item 1 false
	shop_run "$ns::reader(\"auditor\")"
	try auditor item 1 false

	# These visitors have the names of shipped cells. Only Cell's search uses grants.
	shop_run "$ns::reader(\"search\"), $ns::reader(\"cache\")"
	denied "may not use it" try search item 1 false
	try cache item 1 false
}

@test "a grant opens one local table to one cell" {
	ns=db database=celldb table=db::table
	story
}

@test "the own tables of a program with raft tables are raft tables" {
	ns=db database=celldb table='db::table(replicate = "raft")'
	story
	[ "$(cell db tables --json | jq -r '.[] | select(.name == "cell_notes") | .mode')" = raft ]
}

@test "own tables and grants on PostgreSQL" {
	postgres_start
	ns=postgres database=postgres table=postgres::table
	story
	[ "$(sql 'SELECT count(*) FROM cell_shop.cell_notes')" = 0 ]
}
