#!/usr/bin/env bats
# Transactions and statements mean the same on each engine.
# TRANSACTIONS and SEED choose the generated ones.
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
	cellc --start $flags -o "$1" "$1.c" $libs
}

@test "generated transactions give the rows and errors of the model" {
	build generated
	./generated "${SEED:-1}" "${TRANSACTIONS:-200}"
}

# bats test_tags=not-celldb,not-sqlite,not-mongo
@test "references of the last release are deferred, and triggers log no parked row" {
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

# bats test_tags=not-celldb,not-mongo
@test "many rows change places, and an adopted table keeps its owner's rules" {
	local table='CREATE TABLE owner (id bigint PRIMARY KEY, badge bigint NOT NULL UNIQUE)'
	case $database in
	postgres) sql "$table" ;;
	sqlite)
		sqlite3 "$dir/owner.db" "$table"
		cell sqlite adopt edges "$dir/owner.db"
		;;
	esac
	build edges
	run -0 ./edges
	[[ $output == *'none is free: let the column be NULL'* ]]
}

@test "exec takes ON CONFLICT and RETURNING, and SQL knows the names of enums" {
	engine_has_queries || skip "$database has no SQL"
	build statements
	./statements

	# Each of four callers gets a number of its own, also for a new row.
	for caller in 1 2 3 4; do
		./statements 15 >"hits$caller" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid" || { cat hits?; false; }; done
	[ "$(sort -u hits? | wc -l)" = 60 ]

	cat >>statements.c <<-EOF
		[[$ns::query("SELECT id FROM bill WHERE status = 'PAYD'")]] int a(struct cell_call *call, uint64_t *ret);
		[[$ns::exec("INSERT INTO bill (name) VALUES ('a') ON CONFLICT (cents) DO NOTHING")]] int b(struct cell_call *call);
		[[$ns::exec("INSERT INTO bill (name) VALUES ('a') ON CONFLICT (name) DO UPDATE SET cents = excluded.cents")]] int c(struct cell_call *call);
		[[$ns::exec("DELETE FROM bill RETURNING nothing_here")]] int e(struct cell_call *call, uint64_t *ret);
	EOF
	run -1 cellc $flags -c statements.c
	[[ $output == *"no value 'PAYD'; it has NEW, PAID, X"* ]]
	[[ $output == *'bill has no key or unique index of these columns'* ]]
	[[ $output == *"the INSERT gives no column 'cents'"* ]]
	[[ $output == *error:*nothing_here* ]]
	echo "[[$ns::exec(\"DELETE FROM bill RETURNING id\")]] int d(struct cell_call *call, uint64_t *ret_n);" >>statements.c
	run -1 cellc $flags -c statements.c
	[[ $output == *"RETURNING gives rows: 'd'"* ]]

	[ "$ns" = db ] || return 0
	cell db sql --write "INSERT INTO bill (name) VALUES ('ada') ON CONFLICT (name) DO UPDATE SET status = 'X'"
	[ "$(cell db sql --json "SELECT name FROM bill WHERE status = 'X'" | jq -r .name)" = ada ]
	run ! cell db sql --write 'DELETE FROM bill RETURNING id'
	[[ $output == *'RETURNING works only in a program'* ]]
}

@test "a statement follows the number of its enumerator" {
	engine_has_queries || skip "$database has no SQL"
	project_enter "$dir/marks" marks
	for number in 71 72; do
		cat >marks.c <<-EOF
			#include <cell/cell.h>
			enum mark { NONE, DONE = $number };
			struct [[$ns::table]] task { [[$ns::key]] int64_t id; enum mark mark; };
			[[$ns::query("SELECT id FROM task WHERE mark = 'DONE'", full_scan = true)]]
			int done(struct cell_call *call, int64_t *ret);
		EOF
		cellc $flags -c marks.c
		grep -a "WHERE mark = *$number" marks.o
	done
}

@test "an upsert leaves personal data sealed" {
	engine_has_queries || skip "$database has no SQL"
	cell -q run celldb
	build people
	[ "$(./people)" = 'Ada 2' ]
}

# bats test_tags=not-celldb,not-sqlite,not-mongo
@test "a query that stays outside its transaction warns once" {
	build seats
	[ -z "$(./seats 2>&1)" ]
	run -0 ./seats outside
	[ "${#lines[@]}" = 1 ]
	[[ $output == *level=warn*outside_transaction*'SELECT count(*) FROM seat'*'atomic = true'* ]]
}
