#!/usr/bin/env bats
# A sequence may go back while a program runs. That program must not use numbers from before.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	if [ -n "${program:-}" ]; then
		exec 7>&-
		wait "$program"
	fi
	engine_stop
	node_stop
}

postgres_make() {
	engine_choose postgres
	engine_start
	sql 'CREATE TABLE tag (id bigserial PRIMARY KEY, name text NOT NULL)'
	sequence_reset="SELECT setval('tag_id_seq', max(id)) FROM tag"
}

sqlite_make() {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db 'CREATE TABLE tag (id integer PRIMARY KEY AUTOINCREMENT, name text NOT NULL)'
	cell -q sqlite adopt shop owner.db
	sequence_reset="UPDATE sqlite_sequence SET seq = (SELECT max(id) FROM tag) WHERE name = 'tag'"
	sqlite_use
}

sqlite_use() {
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
}

# program_start SED-SCRIPT
program_start() {
	sed "$1; $to_engine" "$BATS_TEST_DIRNAME/serials.c" >shop.c
	cellc $flags -o shop shop.c $libs
	mkfifo in out
	./shop <in >out 3>&- &
	program=$!
	exec 7>in 8<out
}

# tell LINE...
tell() {
	local line answer
	for line; do
		echo "$line" >&7
		read -r answer <&8
		[ "$answer" = OK ] || { echo "$line: $answer"; return 1; }
	done
}

count() { sql "SELECT count(*) FROM tag WHERE name = '$1'"; }

# shared_check SED-SCRIPT
shared_check() {
	program_start "$1"
	for before in 'insert insert' 'old old' three copy; do
		tell $before
		sql "$sequence_reset"
		sql "INSERT INTO tag (name) VALUES ('owner'), ('owner')"
		tell new three
		sql "INSERT INTO tag (name) VALUES ('owner')"
	done
	[ "$(count new) $(count three) $(count owner)" = '4 15 12' ]
}

@test "an external table of PostgreSQL" {
	postgres_make
	shared_check ''
}

@test "an adopted table of PostgreSQL" {
	postgres_make
	shared_check 's/(external = true)//'
}

@test "an external table of SQLite" {
	sqlite_make
	shared_check ''
}

@test "an adopted table of SQLite" {
	sqlite_make
	shared_check 's/(external = true)//'
}

# restored_check SAVE RESTORE: functions
restored_check() {
	program_start 's/(external = true)//'
	tell old
	$1
	tell lost lost lost
	$2
	# The program may use one more old number. It learns of the restore within 2 s.
	tell early
	# That bound is under test, so no event can replace this pause.
	sleep 2.1
	yes other | head -20 | ./shop
	tell new new
	[ "$(count lost) $(count early) $(count other) $(count new)" = '0 1 20 2' ]
}

@test "a row fails, and is not skipped, for a number that its program has held" {
	engine_choose postgres
	engine_start
	program_start 's/(external = true)//'
	tell old old old old
	sql "SELECT setval(pg_get_serial_sequence('tag', 'id'), max(id)) FROM tag"
	sql "INSERT INTO tag (name) SELECT 'owner' FROM generate_series(1, 20)"
	run ! tell new
	[ "$output" = 'new: ALREADY_EXISTS' ]
}

@test "a table that Cell made is restored by pg_restore" {
	engine_choose postgres
	engine_start
	save() { "$PG_BIN/pg_dump" -Fc >dump; }
	restore() { "$PG_BIN/pg_restore" --clean -d "$PGDATABASE" dump; }
	restored_check save restore
}

@test "a table that Cell made is restored into its SQLite file" {
	engine_choose sqlite
	engine_start
	sqlite_use
	save() { sql '.backup dump'; }
	restore() { sql '.restore dump'; }
	restored_check save restore
}
