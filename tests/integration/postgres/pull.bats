#!/usr/bin/env bats
# The structs of `cell postgres pull` read each row and write it back, and the dump stays equal.
# PULL_DUMP names another schema than pull.sql: see tests/real/pull_round_trip.sh.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	# With this role, the owner's triggers do not fire.
	postgres_start session_replication_role=replica
	project_enter "$dir/trip" trip
}

teardown() {
	postgres_stop
	node_stop
}

sql_file() { "$PG_BIN/psql" -X -q -o /dev/null -v ON_ERROR_STOP=1 -f "$1"; }

# An update moves its row.
dump() { "$PG_BIN/pg_dump" -N cell | grep -v '^\\[ur]' | LC_ALL=C sort; }

# unwritten XID: the tables with a primary key that still have a row from before that transaction
unwritten() {
	sql "SELECT format('SELECT %L FROM %s WHERE age(xmin) > age(''$1''::xid) LIMIT 1;', conrelid::regclass, conrelid::regclass)
		FROM pg_constraint WHERE contype = 'p' AND connamespace::regnamespace::text NOT IN ('pg_catalog', 'cell')" |
		"$PG_BIN/psql" -X -q -A -t -v ON_ERROR_STOP=1
}

program_write() {
	cat <<-'C'
		#include "tables.h"
		#include <stdio.h>
		#define TRIP(T) if (!err) { \
			struct T##_cursor all = T##_each(call); \
			for (struct T *row; !err && (row = T##_next(&all)); n++) \
				err = n % 2 ? T##_put(call, row) : T##_update(call, row); \
			err = err ?: T##_end(&all); \
		}
		int main(void)
		{
			struct cell_call *call = cell_open("trip");
			int err = 0, n = 0;
	C
	sed -n 's/.*)\]\] \([a-z0-9_]*\) {$/TRIP(\1)/p' tables.h
	printf '%s\n' 'printf("%d rows\n", n);' 'return cell_exit(call, err); }'
}

@test "each row of each table with a key comes back as it was" {
	sql 'CREATE ROLE postgres'
	sql_file "${PULL_DUMP:-$BATS_TEST_DIRNAME/pull.sql}"
	sql_file "$BATS_TEST_DIRNAME/pull_fill.sql" 2>notices
	dump >before
	cell postgres pull >tables.h
	run ! grep 'No member fits' tables.h
	program_write >trip.c
	cellc --start $flags -o trip trip.c $libs
	xid=$(sql 'SELECT pg_current_xact_id()')
	rows=$(./trip)
	run -0 unwritten "$xid"
	[ -z "$output" ]
	dump | diff before -
	echo "# $(grep -c '^TRIP' trip.c) tables, $rows; $(grep -c 'no row' notices) samples broke a check" >&3
	[ "$rows" != '0 rows' ]
}

@test "pull says what it leaves out, and refuses such a table by name" {
	sql 'CREATE TABLE log (line text); CREATE TABLE "Item" (id int PRIMARY KEY); CREATE VIEW cheap AS TABLE "Item"'
	run -0 cell postgres pull
	[[ $output == *'left out: public.log has no primary key'*'(name = "Item", external = true)]] item {'* ]]
	run ! cell postgres pull public.Item cheap
	[[ $output == *'public.cheap is not a table'* ]]
	run ! cell postgres pull item
	[[ $output == *'public.item does not exist'* ]]
	[ "$(sql "SELECT to_regnamespace('cell') IS NULL")" = t ]
}
