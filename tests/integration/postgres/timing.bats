#!/usr/bin/env bats
# The owner's triggers fire when and as often as in plain SQL, or the write is refused.
# shellcheck disable=SC2086,SC2154,SC2016 # variables of the helpers; lists of words; SQL

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
	engine_choose postgres
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

# build [external]
build() {
	local edit=
	if [ "${1:-}" ]; then
		sql "CREATE TABLE item (id bigint PRIMARY KEY, name text NOT NULL UNIQUE, n bigint NOT NULL, marks float8[])"
		edit='s/table]] item/table(external = true)]] item/; /]] part {/,/^}/d; 1i #define EXTERNAL'
	fi
	sed "$edit" "$BATS_TEST_DIRNAME/timing.c" | sed "$to_engine" >shop.c
	cellc --start $flags -o shop shop.c $libs
	sql "CREATE TABLE log (id serial, what text); INSERT INTO item VALUES (1, 'a', 1, '{0.1,1e-300}'), (2, 'b', 2, '{}')"
}

# trigger WHEN EACH BODY: prints the statements that make it
trigger() {
	echo "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN $3; RETURN coalesce(new, old); END \$\$;
		CREATE OR REPLACE TRIGGER t $1 ON item FOR EACH $2 EXECUTE FUNCTION f();"
}

note="INSERT INTO log (what) VALUES (tg_op)"
dump="SELECT id, name, n, coalesce(marks, '{}') FROM item ORDER BY id; SELECT what FROM log ORDER BY id;"

# alike EXEC: it gives the same rows as its text does in psql
alike() {
	local text
	text=$(tr -d '\n' <shop.c | sed -E "s/.*\"([^\"]*)\"\)\]\] int ?$1\(.*/\1/")
	echo "BEGIN; $text; $dump" | "$PG_BIN/psql" -XqAt -v ON_ERROR_STOP=1 >want
	./shop "$1"
	echo "$dump" | "$PG_BIN/psql" -XqAt | diff want - >differences || { head differences && false; }
}

check_later_rows() {
	sql "$(trigger 'AFTER INSERT OR UPDATE OR DELETE' ROW 'INSERT INTO log (what) SELECT concat(tg_op, sum(n)) FROM item')"
	for name in add_all upsert copy_all delete_all; do alike $name; done
	sql "DELETE FROM item; INSERT INTO item SELECT i, i, i, '{}' FROM generate_series(1, 700) i"
	for name in add_all copy_all delete_all; do alike $name; done
}

@test "an AFTER trigger sees all rows of an exec" {
	build
	check_later_rows
}

@test "also in an external table" {
	build external
	check_later_rows
}

@test "an exec that cannot be one statement is refused if its AFTER trigger may read" {
	build external
	sql "$(trigger 'AFTER INSERT OR UPDATE' ROW "$note")
		CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
		CREATE TRIGGER idle BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION idle()"
	alike upsert
	sql "$(trigger 'AFTER INSERT OR UPDATE' ROW 'INSERT INTO log (what) SELECT sum(n) FROM item')"
	run ! ./shop upsert
	[[ $output == *'AFTER trigger of item'*'postgres::query'* ]]
}

@test "an exec heeds a trigger that the owner has just added" {
	build
	export OTHER="$PG_BIN/psql -Xq -f new.sql"
	trigger 'AFTER UPDATE OF name' ROW "$note" >new.sql
	for name in add_one add_all; do
		./shop $name other $name
		[ "$(sql 'SELECT count(*) FROM log')" = 0 ]
		sql 'DROP TRIGGER t ON item'
	done
	trigger 'AFTER UPDATE' STATEMENT "$note" >new.sql
	run ! ./shop add_one other add_none
	[[ $output == *'statement triggers of item'* ]]
	sql "$(trigger 'AFTER UPDATE' ROW "$note")"
	run ! ./shop add_one other add_none
	[[ $output == *'statement triggers of item'* ]]
}

check_migration() {
	waiters="SELECT count(*) FROM pg_locks WHERE NOT granted"
	mkfifo ask answer
	{
		read -r <ask
		echo "BEGIN; $(trigger 'AFTER UPDATE' ROW 'INSERT INTO log (what) SELECT sum(n) FROM item')"
		echo '\! echo >answer'
		until_so 60 prints 1 sql "$waiters" >/dev/null
		echo 'COMMIT;'
	} 3>&- | "$PG_BIN/psql" -Xq 3>&- &
	OTHER='echo >ask; read -r line <answer' ./shop add_all other add_all
	[ "$(sql 'SELECT what FROM log' | xargs)" = '7 7' ]
}

@test "also if it has waited for the owner's migration" {
	build external
	check_migration
}

@test "also behind a pooler" {
	command -v pgbouncer >/dev/null || skip "PgBouncer is not installed (apt install pgbouncer)"
	pg_pooler
	sed -i '/^port =/d' "$PG_STATE/postgres.conf"
	echo "port = $PG_POOLER" >>"$PG_STATE/postgres.conf"
	build external
	check_migration
}

@test "also with grants on single columns" {
	build external
	cell -q retire postgres
	sql 'DROP SCHEMA IF EXISTS cell CASCADE; CREATE ROLE guest LOGIN; CREATE SCHEMA cell AUTHORIZATION guest;
		GRANT SELECT, UPDATE (n) ON item TO guest; GRANT ALL ON log, log_id_seq TO guest'
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	cell -q run postgres
	check_migration
}

@test "also within a transaction that is open in the server" {
	build
	sql "CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
		CREATE TRIGGER idle BEFORE INSERT ON part FOR EACH ROW EXECUTE FUNCTION idle()"
	trigger 'AFTER UPDATE' ROW 'INSERT INTO log (what) SELECT sum(n) FROM item' >new.sql
	OTHER="$PG_BIN/psql -Xq -f new.sql" ./shop add_one begin attach other add_all
	[ "$(sql 'SELECT what FROM log' | xargs)" = '6 6' ]
}

check_new_inserts() {
	export OTHER="$PG_BIN/psql -Xq -f new.sql"
	trigger 'BEFORE INSERT' ROW 'new.n = 2 * new.n' >new.sql
	[ "$(./shop add_one other insert)" = 18 ]
	sql 'DROP TRIGGER t ON item; DELETE FROM item WHERE id = 3'
	trigger 'BEFORE INSERT' ROW 'new.id = 4' >new.sql
	run ! ./shop add_one other begin insert
	[[ $output == *"a trigger sets another 'id'"* ]]
}

@test "an insert heeds a trigger that the owner has just added" {
	build
	check_new_inserts
}

@test "so does one into an external table" {
	build external
	check_new_inserts
}

@test "so does a read behind a write" {
	build
	export OTHER="$PG_BIN/psql -Xq -f new.sql"
	trigger 'BEFORE UPDATE' ROW 'new.n = 2 * new.n' >new.sql
	[ "$(./shop add_one other begin show | tail -1)" = 18 ]
	sql 'DROP TRIGGER t ON item'
	./shop add_one other begin expect
}

@test "a trigger that changes other rows lets simple execs pass beside other writers" {
	build external
	sql "$(trigger 'AFTER UPDATE' ROW 'UPDATE log SET what = new.n')"
	OTHER="$PG_BIN/psql -Xqc 'SELECT pg_current_xact_id()' >/dev/null" ./shop begin add_one add_all other
}

@test "an INSERT that leaves out a list stores NULL" {
	build external
	dump='SELECT * FROM item ORDER BY id;'
	alike upsert
	sql "DELETE FROM item WHERE id > 2; $(trigger 'AFTER INSERT' ROW "$note")"
	alike upsert
	alike copy_all
}

@test "a function in C counts as one that writes" {
	build external
	sql "CREATE FUNCTION keep(oid) RETURNS oid LANGUAGE internal AS 'be_lo_create'; $(trigger 'BEFORE INSERT' ROW 'PERFORM keep(0)')"
	sed -i 's/DO UPDATE SET n = excluded.n/DO NOTHING/' shop.c
	cellc --start $flags -o shop shop.c $libs
	run ! ./shop upsert
	[[ $output == *'BEFORE INSERT trigger of item may write'* ]]
	sql "CREATE EXTENSION \"uuid-ossp\"; $(trigger 'BEFORE INSERT' ROW 'PERFORM uuid_generate_v4()')"
	alike upsert
}

@test "a read behind a deletion shows no value that the commit would make anew" {
	build
	sql "$(trigger 'BEFORE UPDATE' ROW 'new.n = 2 * new.n')"
	[ "$(./shop begin show)" = 18 ]
	sql "INSERT INTO item VALUES (2, 'b', 2, '{}'); $(trigger 'BEFORE UPDATE' ROW 'new.n = random() * 1e15')"
	run ! ./shop begin show
	[[ $output == *'triggers of item can give other values'* ]]
	sql "$(trigger 'BEFORE UPDATE' ROW 'new.n = hashtext(gen_random_uuid()::text)')"
	run ! ./shop begin show
	[[ $output == *'triggers of item can give other values'* ]]
}

@test "nor a clock that is equal on two quick runs" {
	build
	sql "CREATE FUNCTION hour() RETURNS bigint LANGUAGE sql AS 'SELECT extract(epoch FROM clock_timestamp()) / 3600';
		CREATE TABLE stamp (at bigint DEFAULT hour());
		CREATE VIEW clock AS SELECT hour() AS at;
		CREATE TABLE ruled (at bigint);
		CREATE RULE also AS ON INSERT TO ruled DO ALSO INSERT INTO stamp VALUES (hour())"
	for body in 'new.n = hour()' 'INSERT INTO stamp DEFAULT VALUES RETURNING at INTO new.n' \
		'SELECT at INTO new.n FROM clock' 'INSERT INTO ruled VALUES (1)'; do
		sql "$(trigger 'BEFORE UPDATE' ROW "$body")"
		run ! ./shop begin show
		[[ $output == *'triggers of item can give other values'* ]]
	done
	sql "$(trigger 'BEFORE UPDATE' ROW "$note; new.n = extract(epoch FROM now())")"
	[ "$(./shop begin show)" = "$(sql 'SELECT n FROM item')" ]
}

@test "a trigger sees no UPDATE for a row that is made again" {
	build
	./shop begin renew
	sql "$(trigger 'AFTER INSERT OR UPDATE OR DELETE' ROW "$note")"
	run ! ./shop begin renew
	[[ $output == *'trigger t of item would see an UPDATE'* ]]
}

@test "a trigger sees no interim value of a swap" {
	build
	sql "$(trigger 'AFTER UPDATE' ROW "$note")"
	run ! ./shop begin swap
	[[ $output == *'trigger t of item would see an interim value'* ]]
	./shop begin detour
	sql "$(trigger 'AFTER INSERT' ROW "$note")"
	./shop begin fill
}

@test "common triggers let puts and execs pass" {
	build external
	sql "ALTER TABLE item ADD changed timestamptz, ADD touched timestamptz, ADD words tsvector; CREATE EXTENSION moddatetime;
		CREATE TRIGGER changed BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION moddatetime(changed);
		CREATE TRIGGER words BEFORE INSERT OR UPDATE ON item FOR EACH ROW
			EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', name);
		CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.touched = now(); RETURN new; END';
		CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON item FOR EACH ROW EXECUTE FUNCTION touch();
		$(trigger 'AFTER INSERT OR UPDATE OR DELETE' ROW "IF new IS DISTINCT FROM old THEN $note; END IF")"
	dump='SELECT id, name, n, words, changed IS NULL, touched IS NULL FROM item ORDER BY id; SELECT what FROM log ORDER BY id;'
	for name in add_one add_all add_none upsert copy_all delete_all; do alike $name; done
	./shop fill begin add_all fill show add_all delete_all
}
