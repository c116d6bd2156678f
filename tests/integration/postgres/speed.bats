#!/usr/bin/env bats
# The short ways of the cell postgres: what they save, and that they change no result.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start log_statement=all
	cell -q run postgres
	project_enter "$dir/shop" shop
}

teardown() {
	[ -z "${holder:-}" ] || exec {holder}>&-
	postgres_stop
	node_stop
}

build() {
	cp "$BATS_TEST_DIRNAME/$1.c" .
	cellc $flags -o "$1" "$1.c" $libs
}

# gives TEXT COMMAND...
gives() {
	local got
	got=$("${@:2}")
	[ "$got" = "$1" ] || { echo "${*:2}: $got"; return 1; }
}

# statuses VERB FIRST N: how often each one comes
statuses() { ./crowd "$@" | sort | uniq -c | xargs; }

n_logged() { grep -c -- "$1" "$dir/pg.log" || true; }

# hold DATABASE STATEMENT: in a transaction that stays open until $holder is closed
hold() {
	exec {holder}> >("$PG_BIN/psql" -Xq -d "$1" >/dev/null 3>&-)
	echo "BEGIN; $2;" >&"$holder"
	until_so 30 prints 1 sql "SELECT count(*) FROM pg_stat_activity
		WHERE state = 'idle in transaction' AND backend_xid IS NOT NULL"
}

@test "single writes share transactions, and each has its own result" {
	build crowd
	# Callers join a batch once they have a connection. A cold pool lets them in one by one.
	gives '100 NOT_FOUND' statuses update 100 100
	for verb in insert put update increment delete; do
		sql 'TRUNCATE cell.changes, cell.commits'
		gives '100 OK' statuses "$verb" 100 100
		gives '100|100' sql 'SELECT count(*), (SELECT count(*) FROM cell.commits) FROM cell.changes'
		n=$(sql 'SELECT count(DISTINCT at) FROM cell.changes')
		echo "$verb: $n transactions"
		((n <= 40))
		# No batch has more than half of the callers.
		gives 0 sql 'SELECT count(*) FROM cell.changes WHERE n >= 50'
		[ "$verb" != increment ] || gives 0 sql 'SELECT count(*) FROM item WHERE n <> 1000 - id'
	done
	gives 0 sql 'SELECT count(*) FROM item'

	gives '1 FAILED_PRECONDITION 39 OK' statuses put 0 40
	gives '20 ALREADY_EXISTS 20 OK' statuses insert 20 40
	gives '20 NOT_FOUND 20 OK' statuses update 40 40
	gives '20 OK' statuses twice 20 20
	gives hush sh -c 'cell db get item 55 --json | jq -r .note'

	point=$(sql 'SELECT max(at) FROM cell.changes')
	sql 'ALTER TABLE item ALTER marks DROP NOT NULL; UPDATE item SET marks = NULL'
	gives '40 OK' statuses update 20 40
	gives '0|192.0.2.1' sql 'SELECT count(marks), max(host) FROM item'
	cell db watch item --after "$point" -n 40 --json >changes
	gives 40 jq -s 'map(select(.before.id == .row.id and .row.n == -.row.id) | .row.id) | unique | length' changes
	gives 20 jq -s 'map(select(.before.n == .row.id)) | length' changes
}

@test "writes that pass only together fail in a crowd too" {
	build crowd
	gives '64 OK' statuses put 100 64
	gives '64 ALREADY_EXISTS' statuses swap 100 64
	gives '64 FAILED_PRECONDITION' statuses ring 100 64

	# A trigger sees what a commit of its own would show it.
	sql "CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS
		'BEGIN NEW.n := txid_current() + 100; RETURN NEW; END';
		CREATE TRIGGER stamp BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION stamp()"
	gives '64 OK' statuses put 200 64
	gives 64 sql 'SELECT count(DISTINCT n) FROM item WHERE id >= 200'
}

@test "writes of one row take turns, and a locked row holds up no other" {
	build crowd
	gives '1 OK' statuses hot 100 1
	gives '64 OK' statuses hot 100 64
	gives 0 n_logged 'could not serialize'

	gives '64 OK' statuses put 100 64
	hold postgres 'UPDATE item SET n = 1 WHERE id = 130'
	gives '1 ABORTED 63 OK' statuses update 100 64
}

# sells WHAT STATEMENT: the outcome of by_key.c, and the row afterwards
sells() {
	sql "TRUNCATE stock; INSERT INTO stock VALUES ('Rome', 7, 10, 0, 0, '')"
	echo "$(PSQL=$PG_BIN/psql ./by_key "$@") $(sql 'SELECT n, sold, note FROM stock WHERE id = 7')"
}

@test "an UPDATE by key adds to the row as it is at the commit" {
	build by_key
	gives 'OK runs=1 rows=1 seen=0 17|1|sold' sells commit 'UPDATE stock SET n = 20'
	gives 0 n_logged 'SAVEPOINT cell_query'
	gives 'OK runs=1 rows=1 seen=7 7|1|sold' sells get ''
	gives 'OK runs=1 rows=1 seen=17 17|1|sold' sells query 'UPDATE stock SET n = 20'
	gives 'OK runs=1 rows=1 seen=0 14|2|again' sells again 'UPDATE stock SET n = 20'
	gives 'OK runs=1 rows=1 seen=0 17|1|sold' sells reorder 'UPDATE stock SET n = 20'

	gives 'OK runs=2 rows=1 seen=17 17|1|sold' sells get 'UPDATE stock SET n = 20'
	gives 'OK runs=2 rows=1 seen=0 |1|sold' sells commit 'UPDATE stock SET n = NULL'
	gives 'OUT_OF_RANGE runs=2 rows=1 seen=0 -2147483647|0|' sells commit 'UPDATE stock SET n = -2147483647'
	for what in commit get refuse undo reorder; do
		gives 'OK runs=2 rows=0 seen=0 ' sells "$what" 'DELETE FROM stock'
	done
}

@test "UPDATEs by key lose no sum beside other writes, and round nothing" {
	sql 'CREATE TABLE price (id bigint PRIMARY KEY, total numeric(10,2) NOT NULL);
		INSERT INTO price SELECT i, 1 FROM generate_series(1, 32) i'
	build sums
	sums() { ./sums "$@" | sort | uniq -c | xargs; }

	gives '32 OK' sums netted
	gives '32|0' sql 'SELECT n, (SELECT count(*) FROM line) FROM tally WHERE id = 1'
	gives 0 n_logged 'SAVEPOINT cell_query'
	gives '32 OK' sums twice
	gives 96 sql 'SELECT n FROM tally WHERE id = 1'
	gives '32 OK' sums put
	gives '32|101|101' sql 'SELECT count(*), min(n), max(n) FROM tally WHERE id > 100'
	gives '32 OK' sums delete
	gives '1|128' sql 'SELECT count(*), max(n) FROM tally'
	[ "$(./sums returning | sort -n | xargs)" = "$(seq 129 160 | xargs)" ]
	gives '32 OK' sums upsert
	gives '32 OK' sums enum
	gives '224|7' sql 'SELECT n, state FROM tally'

	gives '32 OUT_OF_RANGE' sums round_put
	gives '32 OUT_OF_RANGE' sums round_update
	gives 32.00 sql 'SELECT sum(total) FROM price'
}

# The slow commit has seen no x. The reader puts one, and sees no y. So the slow one must run again.
@test "a lone read does not miss a slow commit that is ordered before a finished one" {
	build skew
	sql "CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
			WHILE NOT pg_try_advisory_xact_lock(7) LOOP PERFORM pg_sleep(0.01); END LOOP; RETURN NEW; END';
		CREATE TRIGGER nap BEFORE INSERT ON y FOR EACH ROW EXECUTE FUNCTION nap()"
	for read in 'scan atomic' 'count atomic' 'query atomic' scan count get first; do
		sql 'DELETE FROM x; DELETE FROM y'
		# This reader leaves while the server still fetches.
		[ "$read" != first ] || sql 'SET session_replication_role = replica; INSERT INTO y SELECT generate_series(2, 50000)'
		hold postgres 'SELECT pg_current_xact_id(), pg_advisory_xact_lock(7)'
		./skew slow >seen {holder}>&- 3>&- &
		slow=$!
		until_so 30 prints 1 sql "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
		gives 0 ./skew $read
		exec {holder}>&-
		holder=
		wait "$slow"
		gives "$read: 1" echo "$read: $(<seen)"
	done
}

@test "a transaction's count waits for a slow commit that is ordered before a plain query" {
	build skew
	sql "CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.3); RETURN NEW; END';
		CREATE TRIGGER nap BEFORE INSERT ON y FOR EACH ROW EXECUTE FUNCTION nap()"
	gives '0 1' ./skew plain
}

@test "a transaction in another database holds back no watch" {
	build crowd
	./crowd put 1 1
	point=$(sql 'SELECT max(at) FROM cell.changes')
	sql 'CREATE DATABASE other TEMPLATE template1'
	hold other 'SELECT pg_current_xact_id()'
	./crowd put 2 1
	timeout 60 cell db watch item --after "$point" -n 1 | grep 'id=2'
}

@test "a crowd's writes are not rounded after the owner has narrowed a column" {
	sql 'CREATE TABLE price (id bigint PRIMARY KEY, total numeric(10,3) NOT NULL)'
	build sums
	gives '32 OK' sh -c './sums round_put | uniq -c | xargs'
	sql 'DELETE FROM price; ALTER TABLE price ALTER total TYPE numeric(10,2)'
	# New connections have no prepared statement that could fail.
	sql "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
	until_so 30 cell -q db scan price
	gives '32 OUT_OF_RANGE' sh -c './sums round_put | uniq -c | xargs'
}

has_no_cell() { prints 1 sql "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'"; }

# reads TABLE OPTION...: how many rows the server reads for a scan of 20
reads() {
	local before
	# A session reports its counts when it ends.
	cell -q retire postgres
	until_so 30 has_no_cell
	before=$(sql "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = '$1'")
	cell -q run postgres
	cell -q db scan "$@" -n 20 --csv >page
	cell -q retire postgres
	until_so 30 has_no_cell
	sql "SELECT seq_tup_read + idx_tup_fetch - $before FROM pg_stat_user_tables WHERE relname = '$1'"
}

@test "a page on an adopted text key reads few rows, or the log has the index for it" {
	sql "CREATE TABLE plain (code text PRIMARY KEY);
		CREATE TABLE word (code text COLLATE \"en-x-icu\" PRIMARY KEY, kind text COLLATE \"en-x-icu\" NOT NULL);
		CREATE INDEX ON word (kind);
		INSERT INTO plain SELECT md5(i::text) FROM generate_series(1, 5000) i;
		INSERT INTO word SELECT code, left(code, 2) FROM plain;
		INSERT INTO word VALUES ('Z', 'z'); ANALYZE"
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[postgres::table]] plain { [[postgres::key]] const char *code; };
		struct [[postgres::table]] word { [[postgres::key]] const char *code; [[postgres::index]] const char *kind; };
	C
	cellc $flags -c shop.c
	(($(reads plain --from 8) < 100))
	(($(reads word --index kind --from aa --to aa) < 100))
	(($(reads word --from Y) > 5000))

	sql "$(sed -n "s/.*order_without_index table=word run='\(.* (\"code\".*\)'/\1/p" "$CELL_RUNDIR/log/postgres.log")"
	(($(reads word --from Y) < 100))
	[ "$(sed -n 2p page)" = Z,z ]
}
