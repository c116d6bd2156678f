#!/usr/bin/env bats
# Rules apply at the commit, on each engine. TRANSACTIONS and SEED choose the generated ones.
# shellcheck disable=SC2154,SC2086 # variables of the helpers; lists of words
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

# build NAME [EDIT]: the program commits/NAME.c
build() {
	project_enter "$dir/$1" "$1"
	cp "$BATS_TEST_DIRNAME/commits/model.h" .
	engine_has_queries || flags+=' -DNO_SQL'
	sed "${2:-}; $to_engine" "$BATS_TEST_DIRNAME/commits/$1.c" >"$1.c"
	cellc $flags -o "$1" "$1.c" $libs
}

@test "generated transactions give the rows and errors of the model" {
	build generated
	./generated "${SEED:-1}" "${TRANSACTIONS:-200}"
}

@test "references of the last release are deferred, and triggers log no parked row" {
	[ "$database" = postgres ] || skip "only PostgreSQL has references and triggers of its own"
	build generated 's/db::table]] list/db::table, db::outside_writes]] list/'
	sql "SELECT format('ALTER TABLE %s ALTER CONSTRAINT %I NOT DEFERRABLE;', conrelid::regclass, conname)
		FROM pg_constraint WHERE contype = 'f'" >older.sql
	[ "$(wc -l <older.sql)" = 6 ]
	sql "$(<older.sql)"
	./generated 2 100

	# Other clients keep their arbiters and cascades.
	sql "INSERT INTO list VALUES (7, 6, NULL) ON CONFLICT (place) DO NOTHING"
	sql "INSERT INTO card VALUES (7, 99, 'a', NULL, NULL); DELETE FROM list WHERE id = 99"
	[ "$(sql 'SELECT count(*) FROM card WHERE id = 7')" = 0 ]
}
