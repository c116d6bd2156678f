#!/usr/bin/env bats
# A put takes no serial number. So it must not make the row 0 in an owner's table.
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

table_make() {
	case $engine in
	postgres) sql 'CREATE TABLE tag (id bigserial PRIMARY KEY, name text NOT NULL)' ;;
	sqlite)
		sqlite3 owner.db 'CREATE TABLE tag (id integer PRIMARY KEY AUTOINCREMENT, name text NOT NULL)'
		cell -q sqlite adopt shop owner.db
		;;
	mongo) mongo_py "db.tag.insert_one({'_id': Int64(-1), 'name': 'owner'})" ;;
	esac
}

# build SED-SCRIPT
build() {
	sed "$1; $to_engine" "$BATS_TEST_DIRNAME/zero_key.c" >shop.c
	cellc --start $flags -o shop shop.c $libs
}

rows() { cell db scan tag --from 0 --csv | tail -n +2 | paste -sd' ' | tee /dev/stderr; }

# owner_check SED-SCRIPT
owner_check() {
	table_make
	build "$1"
	./shop insert
	for way in put all atomic; do
		run ! ./shop $way
		[[ $output == *'tag.id is zero'*'insert'* ]]
	done
	[ "$(rows)" = 1,insert ]

	cell db put tag <<<'{"id": 0, "name": "real"}'
	for way in back put all atomic; do
		./shop $way
		[[ $(rows) == "0,$way 1,insert"* ]]
	done
}

# bats test_tags=not-celldb
@test "a put only replaces the row 0 of an adopted table" { owner_check ''; }

# bats test_tags=not-celldb,not-mongo
@test "a put only replaces the row 0 of an external table" {
	owner_check 's/db::table/&(external = true)/'
}

# bats test_tags=not-celldb,not-mongo
@test "the same holds for a key with default(database())" {
	owner_check 's/db::table/&(external = true)/; s/db::serial/db::default(database())/'
}

@test "a put stores the row 0 in a table that Cell made" {
	build ''
	./shop put
	[ "$(rows)" = 0,put ]
}
