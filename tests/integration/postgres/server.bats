#!/usr/bin/env bats
# Tables when their server is another one than before, or has its own ways.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
}

teardown() {
	postgres_stop
	node_stop
}

# ledger_start: a node, a server, and the program ledger
ledger_start() {
	node_start
	postgres_start
	for cell in macro postgres; do
		cell -q run $cell
	done
	project_enter "$dir/project" bank
	compile_once "$CELL_TOP/tests/integration/postgres/ledger.c"
	./ledger zero
}

# settings [LINE]...: the cell begins anew with these settings, the last of each name
settings() {
	cell -q retire postgres
	for line; do
		sed -i "/^${line%% *} =/d" "$PG_STATE/postgres.conf"
		echo "$line" >>"$PG_STATE/postgres.conf"
	done
	cell -q run postgres
}

# fails STATUS TEXT COMMAND...
fails() {
	local status_wanted=$1 text=$2

	shift 2
	run "$@"
	echo "$output"
	[ "$status" -eq "$status_wanted" ]
	[[ $output == *"$text"* ]]
}

@test "a dump that is restored in another server goes on where it was" {
	ledger_start
	# The old server has counted further than the new one will for long.
	yes 'SELECT pg_current_xact_id();' | head -2000 | "$PG_BIN/psql" -X -q >/dev/null
	./ledger sum 2
	point=$(./ledger follow 1 3 | tail -1 | cut -d' ' -f1)
	[ "$point" -gt 2000 ]
	"$PG_BIN/pg_dump" >dump.sql
	./ledger sum 2
	lost=$(./ledger follow "$point" 2 | tail -1 | cut -d' ' -f1)
	pg_kill INT
	rm -rf "$PG_DIR/data"
	pg_data
	pg_server
	"$PG_BIN/psql" -X -q -v ON_ERROR_STOP=1 -f dump.sql >/dev/null
	[ "$(./ledger get)" -eq 2 ]
	./ledger sum 3
	[ "$(./ledger follow "$point" 3 | cut -d' ' -f2 | xargs)" = "3 4 5" ]
	./ledger watch
	fails 1 "point $lost is newer than the database, which was restored" ./ledger follow "$lost" 1
	# In its own place, before the eyes of the cell: all is there, and nothing is the same.
	"$PG_BIN/pg_dump" --clean >dump.sql
	"$PG_BIN/psql" -X -q -v ON_ERROR_STOP=1 -f dump.sql >/dev/null
	[ "$(./ledger get)" -eq 5 ]
	./ledger sum 1
	[ "$(./ledger get)" -eq 6 ]
}

@test "a copy knows what it lacks, and a database of another name is the same" {
	ledger_start
	./ledger sum 2
	point=$(./ledger follow 1 3 | tail -1 | cut -d' ' -f1)
	"$PG_BIN/pg_dump" >dump.sql
	./ledger sum 2
	lost=$(./ledger follow "$point" 2 | tail -1 | cut -d' ' -f1)
	# In the same server, whose transactions have higher numbers than all that is in the dump.
	sql "CREATE DATABASE shop"
	PGDATABASE=shop "$PG_BIN/psql" -X -q -v ON_ERROR_STOP=1 -f dump.sql >/dev/null
	settings 'dbname = shop'
	[ "$(./ledger get)" -eq 2 ]
	./ledger sum 2
	fails 1 "point $lost is newer than the database, which was restored" ./ledger follow "$lost" 1
	point=$(./ledger follow "$point" 1)
	[[ $point == *" 3" ]]
	settings 'dbname = postgres'
	sql "ALTER DATABASE shop RENAME TO store"
	settings 'dbname = store'
	[[ "$(./ledger follow "${point% *}" 1)" == *" 4" ]]
	./ledger sum 1
	[ "$(./ledger get)" -eq 5 ]
}

@test "what the server says is understood in any language" {
	ledger_start
	# The name alone chooses the translation.
	cp -r "$(find /usr/lib/locale -name 'C.utf8' -o -name 'C.UTF-8' | head -1)" "$PG_DIR/de_DE.UTF-8"
	pg_kill INT
	LOCPATH=$PG_DIR pg_server lc_messages=de_DE.UTF-8 max_prepared_transactions=0
	run sql "SELECT 1 / 0"
	[[ $output == *"Division durch Null"* ]]
	# What each connection has prepared gives another type than before.
	for type in 'varchar(50)' text; do
		[ "$(./ledger get)" -eq 0 ]
		./ledger races
		./ledger zero
		sql "DELETE FROM ledger WHERE city <> 'Sum'; ALTER TABLE ledger ALTER city TYPE $type"
	done
	[ "$(./ledger get)" -eq 0 ]
	settings 'dbname = nowhere'
	fails 1 nowhere ./ledger get
	settings 'dbname = postgres' 'user = nobody'
	fails 5 nobody ./ledger get
}

@test "a server that refuses says why, and what to do" {
	ledger_start
	./ledger sum 1
	pg_kill INT
	pg_as touch "$PG_DIR/data/standby.signal"
	pg_server
	[ "$(./ledger get)" -eq 1 ]
	fails 1 "target_session_attrs = read-write" ./ledger sum 1
	sql "SELECT pg_promote()" >/dev/null
	./ledger sum 1
	sql "ALTER ROLE owner SET default_transaction_read_only = on"
	settings
	fails 1 "default_transaction_read_only is on" ./ledger sum 1
	PGOPTIONS='-c default_transaction_read_only=off' sql "ALTER ROLE owner RESET default_transaction_read_only"
	# Restored by somebody else, in a database of another name.
	"$PG_BIN/pg_dump" --no-owner --no-acl >dump.sql
	sql "CREATE ROLE app LOGIN"
	sql "CREATE DATABASE shop"
	PGDATABASE=shop "$PG_BIN/psql" -X -q -v ON_ERROR_STOP=1 -f dump.sql >/dev/null
	settings 'dbname = shop' 'user = app'
	fails 5 "must own the schema 'cell' and the tables, or have all privileges on them" ./ledger get
	PGDATABASE=shop sql "GRANT ALL ON SCHEMA cell TO app; GRANT ALL ON ALL TABLES IN SCHEMA cell, public TO app"
	[ "$(./ledger get)" -eq 2 ]
	./ledger sum 1
	[ "$(./ledger get)" -eq 3 ]
	[ "$(sql "SELECT amount FROM ledger")" -eq 2 ]
}

@test "the owner of a ready-made schema needs no right to create one" {
	node_start
	postgres_start
	sql 'CREATE ROLE app LOGIN; CREATE SCHEMA cell AUTHORIZATION app; GRANT ALL ON SCHEMA public TO app'
	sed -i 's/^user = .*/user = app/' "$PG_STATE/postgres.conf"
	cell -q run postgres
	project_enter "$dir/project" bank
	echo 'struct [[postgres::table]] note { [[postgres::key]] int id; };' >note.c
	cellc $flags -include cell/cell.h -c note.c
	cell db put note id=1
}

@test "a reader may pause, and hears when it was too long" {
	ledger_start
	./ledger fill 300
	settings 'pause = 1'
	mkfifo line
	./ledger read <line >out 2>err &
	reader=$!
	exec 7>line
	until_so 60 grep -q first out
	until_so 60 prints 0 sql "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'"
	exec 7>&-
	status=0
	wait $reader || status=$?
	cat err
	[ "$status" -eq 7 ]
	grep -q "raise 'pause' in postgres.conf" err
	settings 'pause = 3600'
	[ "$(./ledger read </dev/null | tail -1)" = "301 rows" ]
}

waiting() { cell postgres --json | jq .waiting; }

@test "a commit passes a scan that waits for a connection" {
	ledger_start
	./ledger fill 300
	settings 'pool = 2'
	mkfifo line
	./ledger read <line >out 3>&- &
	first=$!
	exec 7>line
	until_so 60 grep -q first out
	./ledger read </dev/null >later 3>&- 7>&- &
	second=$!
	until_so 60 prints 1 waiting
	./ledger zero
	[ ! -s later ]
	exec 7>&-
	wait $first
	wait $second
}

@test "a watch fails if its changes are pruned while it catches up" {
	ledger_start
	# Only the first look finds that nothing is pruned.
	sql "DROP TABLE cell.pruned; CREATE SEQUENCE cell.looks MINVALUE 0 INCREMENT 2;
		CREATE VIEW cell.pruned AS SELECT nextval('cell.looks') AS last"
	fails 1 'are no longer kept' ./ledger follow 1 1
}

@test "the next address of a host is tried, and the next host" {
	[ "$(id -u)" -eq 0 ] || skip "a file /etc/hosts of one's own needs root"
	printf '127.0.0.%s db.test\n' 4 6 5 >"$BATS_TEST_TMPDIR/hosts"
	printf '#!/bin/sh\nmount --bind %s /etc/hosts && exec "$@"\n' "$BATS_TEST_TMPDIR/hosts" >"$BATS_TEST_TMPDIR/in"
	chmod 755 "$BATS_TEST_TMPDIR/in"
	NODE_IN="unshare --mount $BATS_TEST_TMPDIR/in" node_start
	postgres_start
	cell -q run postgres
	port=$((20000 + RANDOM % 12000)) # the kernel gives clients the ports from 32768 on
	pg_kill INT
	echo 'host all all 127.0.0.0/8 trust' >>"$PG_DIR/data/pg_hba.conf"
	export PGPORT=$port
	pg_server listen_addresses=127.0.0.5
	settings 'host = db.test' "port = $port"
	run cell postgres
	echo "$output"
	[[ ${lines[0]} == *"host db.test"* ]]
	settings "port = 1,$port,$port" 'host = db.test,127.0.0.4,db.test'
	run cell postgres
	echo "$output"
	[[ ${lines[0]} == *"host db.test"* ]]
	settings 'host = 127.0.0.4' "port = $port"
	run cell postgres
	[[ $output == *"trouble"*"127.0.0.4"* ]]
}

@test "a pooler may give each transaction another session" {
	command -v pgbouncer >/dev/null || skip "PgBouncer is not installed (apt install pgbouncer)"
	ledger_start
	pg_pooler
	settings "port = $PG_POOLER"
	for i in 1 2 3 4; do
		./ledger sum 20 &
		jobs[i]=$!
	done
	for i in 1 2 3 4; do
		wait "${jobs[i]}"
	done
	[ "$(./ledger get)" -eq 80 ]
	./ledger races
	./ledger watch
	[ "$(./ledger read </dev/null | tail -1)" = "3 rows" ]
	! grep -q 'prepared statement' "$dir/pg.log" || false
}
