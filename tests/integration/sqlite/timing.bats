#!/usr/bin/env bats
# The owner's triggers fire when and as often as in plain SQL, or the write is refused.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
	engine_choose sqlite
	engine_start
	sed "$to_engine" "$BATS_TEST_DIRNAME/../postgres/timing.c" >shop.c
	cellc --start $flags -o shop shop.c $libs
	file=$(cell sqlite path shop)
	./shop fill
	sql 'CREATE TABLE log (what text)'
}

teardown() {
	engine_stop
	node_stop
}

sql() { sqlite3 -cmd '.timeout 60000' "$file" "$1"; }

# trigger NAME WHEN: prints the statement that makes it
trigger() { echo "CREATE TRIGGER $1 $2 ON item BEGIN INSERT INTO log VALUES ('$1'); END;"; }

@test "an exec heeds a trigger that the owner has just added" {
	trigger seen 'BEFORE INSERT' >new.sql
	export OTHER="sqlite3 -cmd '.timeout 60000' $file <new.sql"
	run ! ./shop add_one other upsert
	[[ $output == *'BEFORE INSERT trigger of item may write'* ]]
}

@test "so does a read behind a write" {
	export OTHER="sqlite3 -cmd '.timeout 60000' $file <new.sql"
	echo 'CREATE TRIGGER t AFTER UPDATE ON item BEGIN UPDATE item SET n = 18 WHERE id = new.id; END;' >new.sql
	[ "$(./shop add_one other begin show | tail -1)" = 18 ]
	sql 'DROP TRIGGER t'
	./shop add_one other begin expect
}

@test "triggers see a row that is made again as deleted and inserted" {
	sql "$(trigger gone 'AFTER DELETE') $(trigger made 'AFTER INSERT') $(trigger changed 'AFTER UPDATE')"
	./shop begin renew
	[ "$(sql 'SELECT what FROM log' | xargs)" = 'gone made' ]
}

@test "a trigger sees no interim value of a swap" {
	sql "$(trigger changed 'AFTER UPDATE')"
	run ! ./shop begin swap
	[[ $output == *'trigger of item would see an interim value'* ]]
	./shop begin detour
	sql "DROP TRIGGER changed; $(trigger made 'AFTER INSERT')"
	./shop begin fill
	[ "$(sql 'SELECT name FROM item ORDER BY id' | xargs)" = 'a b' ]
}
