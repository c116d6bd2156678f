#!/usr/bin/env bats
# A commit stores the values that its transaction has read behind the owner's triggers.
# shellcheck disable=SC2086,SC2154,SC2016 # variables of the helpers; lists of words; $PPID

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	engine_stop
	node_stop
}

tables="CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, n bigint NOT NULL CHECK (n >= 0), noise bigint NOT NULL,
		at text NOT NULL, due text NOT NULL);
	INSERT INTO item VALUES (1, 0, 0, '', ''), (2, 0, 0, '', ''), (3, 0, 0, '', ''), (4, 0, 0, '', '');
	CREATE TABLE copy (id bigint NOT NULL PRIMARY KEY, noise bigint NOT NULL, at text NOT NULL);
	CREATE TABLE term (due text); INSERT INTO term VALUES ('2030-01-01');"

start_postgres() {
	engine_choose postgres
	engine_start
	sql "$tables"
	stamp="CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.noise = 1 + random() * 1e15;
			new.at = clock_timestamp(); new.due = (SELECT due FROM term); RETURN new; END';
		CREATE TRIGGER stamp BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION stamp()"
}

start_sqlite() {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$tables"
	cell -q sqlite adopt shop owner.db
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
	stamp="CREATE TRIGGER stamp AFTER UPDATE OF n ON item BEGIN UPDATE item SET noise = random(),
		at = strftime('%Y-%m-%d %H:%M:%f') || hex(randomblob(2)), due = (SELECT due FROM term) WHERE id = new.id; END"
}

# build [FILE]: origins.c, or that
build() {
	sed "$to_engine" "${1:-$BATS_TEST_DIRNAME/origins.c}" >shop.c
	cellc $flags -o shop shop.c $libs
}

# beside N COMMAND...: the program sets row 1 to N and reads; COMMAND runs before its commit
beside() {
	mkfifo ask answer
	(read -r <ask && "${@:2}" >/dev/null && echo >answer) 3>&- &
	OTHER='echo >ask; read -r line <answer' ./shop "$1" >seen
	rm ask answer
}

stored() { sql "SELECT n, noise, at, due FROM item WHERE $1 ORDER BY id"; }

check_values() {
	sql "$stamp"
	build
	./shop values >seen
	{ stored 'id < 4' && sql 'SELECT noise FROM item WHERE id = 4'; } | diff seen -
	[ "$(sql 'SELECT count(DISTINCT noise) FROM item WHERE noise <> 0')" = 3 ]
	[ "$(sql 'SELECT count(*) FROM item JOIN copy USING (id, noise, at)')" = 1 ]
	./shop each >seen
	stored true | diff seen -
}

check_broken() {
	sql "$stamp"
	build
	./shop broken >seen
	stored 'id = 1' | diff seen -
	[ "$(sql 'SELECT n FROM item WHERE id = 2')" = 6 ]
}

check_owner() {
	build
	beside 1 sql "$stamp"
	stored true | diff seen -
	beside 2 sql "UPDATE term SET due = '2031-01-01'"
	stored true | diff seen -
}

@test "PostgreSQL stores the random values and times that were read" {
	start_postgres
	check_values
}

@test "SQLite stores the random values and times that were read" {
	start_sqlite
	# RETURNING cannot show an AFTER trigger's work, so a BEFORE trigger makes that value.
	stamp="${stamp/ BEGIN/ WHEN new.n <> 4 BEGIN};
		CREATE TRIGGER early BEFORE UPDATE OF n ON item WHEN new.n = 4
		BEGIN UPDATE item SET noise = random() WHERE id = new.id; END"
	check_values
}

@test "PostgreSQL shows the triggers of earlier writes while a check is broken" {
	start_postgres
	check_broken
}

@test "SQLite shows the triggers of earlier writes while a check is broken" {
	start_sqlite
	check_broken
}

@test "PostgreSQL heeds a new trigger, and a change of its input" {
	start_postgres
	check_owner
}

@test "SQLite heeds a new trigger, and a change of its input" {
	start_sqlite
	check_owner
}

@test "an open transaction of PostgreSQL ends with its caller, and runs again if it is lost" {
	start_postgres
	sql "$stamp"
	build
	run -137 env OTHER='kill -9 $PPID' ./shop 1
	sql 'UPDATE item SET n = n + 10 WHERE id = 1'
	[ "$(sql 'SELECT n FROM item WHERE id = 1')" = 10 ]
	beside 2 engine_crash_cell
	stored true | diff seen -
	beside 3 sql "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE state = 'idle in transaction'"
	stored true | diff seen -
	[ "$(sql 'SELECT n FROM item WHERE id = 1')" = 3 ]
}

have_read() { [ "$(find . -name 'read.*' | wc -l)" = "$1" ]; }

# nested_start N: N programs read behind the trigger. Each then waits to run an inner transaction.
nested_start() {
	sql "INSERT INTO item SELECT generate_series(5, 99), 0, 0, '', ''; $stamp"
	build "$BATS_TEST_DIRNAME/origins_nested.c"
	exec {gate}>gate
	flock "$gate"
	callers=()
	for i in $(seq "$1"); do
		OTHER='touch read.$PPID; flock -s gate true' ./shop $((2 * i)) 2 >>runs 3>&- {gate}>&- &
		callers+=($!)
	done
	until_so 25 have_read "$1"
}

nested_finish() {
	flock -u "$gate"
	for pid in "${callers[@]}"; do wait "$pid"; done
	[ "$(sql 'SELECT sum(n) FROM item')" = $((2 * ${#callers[@]})) ]
}

@test "open transactions of PostgreSQL that wait for others go beyond the pool, and run once" {
	start_postgres
	# With this index, each update adds an entry to the page of the other keys.
	sql 'CREATE INDEX ON item (at)'
	nested_start 8
	[ "$(sql "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'")" = 8 ]
	nested_finish
	[ "$(wc -l <runs)" = 16 ]
	OTHER=true ./shop 50 10
}

@test "the youngest open transaction runs again if PostgreSQL has no connection to spare" {
	start_postgres
	pg_kill INT
	pg_server max_connections=16
	nested_start 7
	nested_finish
}

check_older() {
	local warning='shop has read other values of table shop/item than its commit stored; build it again'
	sql "$stamp"
	build
	OTHER=true ./shop 1
	run -0 cell health
	[[ $output != *'build it again'* ]]
	cc $flags -c -o none.o "$BATS_TEST_DIRNAME/origins_none.c"
	cellc $flags -o shop shop.c none.o -Wl,--wrap=cell_stream_open,--wrap=cell_stream_recv $libs
	OTHER=true ./shop 2
	[ "$(sql 'SELECT n FROM item WHERE id = 1')" = 2 ]
	run -0 cell health
	[[ $output == *"$warning"* ]]
}

@test "health names a program of an earlier release that has read other values than PostgreSQL stored" {
	start_postgres
	check_older
}

@test "health names a program of an earlier release that has read other values than SQLite stored" {
	start_sqlite
	check_older
}

@test "PostgreSQL names a trigger that skips a write" {
	start_postgres
	sql "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER skip BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION skip()"
	build
	run ! env OTHER=true ./shop 1
	[[ $output == *'a trigger has skipped the write'* ]]
}

check_own() {
	sql "$stamp"
	build "$BATS_TEST_DIRNAME/origins_own.c"
	./shop >seen
	sql 'SELECT noise FROM item ORDER BY id' | diff seen -
	[ "$(sql 'SELECT id, seat FROM guest ORDER BY id' | paste -sd' ')" = '1|2 2|1 3|3' ]
	[ "$(sql 'SELECT count(*) FROM bag')" = 2 ]
}

@test "the rules of Cell's tables still apply at the commit of PostgreSQL" {
	start_postgres
	check_own
}

@test "the rules of Cell's tables still apply at the commit of SQLite" {
	start_sqlite
	check_own
}
