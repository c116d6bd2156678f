#!/usr/bin/env bats
# When a transaction of PostgreSQL stays open, what it checks, and when it ends.
# shellcheck disable=SC2086,SC2154,SC2016 # variables of the helpers; lists of words; $PPID

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT $stopped 2>/dev/null || true
	engine_stop
	node_stop
}

build() {
	sed "$to_engine" "$BATS_TEST_DIRNAME/holds.c" >shop.c
	cellc $flags -o shop shop.c $libs
}

# start_postgres [SETTING]
start_postgres() {
	engine_choose postgres
	engine_start
	sql "CREATE TABLE item (id bigint PRIMARY KEY, n bigint NOT NULL, jit text); INSERT INTO item VALUES (1, 0), (2, 0);
		CREATE TABLE toss (id bigint PRIMARY KEY, coin bigint NOT NULL DEFAULT floor(random() * 2),
			side bigint NOT NULL GENERATED ALWAYS AS (coin) STORED);
		CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN new.n = (SELECT count(*) FROM item); new.jit = current_setting(''jit''); RETURN new; END';
		CREATE TRIGGER tally BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION tally()"
	echo "${1:-}" >>"$PG_STATE/postgres.conf"
	build
}

is_stopped() { [[ $(ps -o stat= -p "$1") == T* ]]; }
is_free() { sql 'SELECT FROM item FOR UPDATE NOWAIT' >/dev/null 2>&1; }
health_says() { [[ $(cell health 2>&1) == *$1* ]]; }

# stall [MS]: the program stops while it has locked a row
stall() {
	OTHER='kill -STOP $PPID' ./shop stall "$@" 3>&- &
	program=$! stopped=$!
	until_so 60 is_stopped $program
}

@test "a default outside the struct is stored as it was read" {
	start_postgres
	./shop toss >seen
	sql 'SELECT coin FROM toss ORDER BY id' | diff seen -
	[ "$(sort -u seen | xargs)" = '0 1' ]
}

@test "an older cursor does not miss a row that only the trigger has seen" {
	start_postgres
	export OTHER="'$PG_BIN/psql' -Xqc 'WITH gone AS (DELETE FROM item WHERE id = 99999 RETURNING id)
		INSERT INTO item SELECT 99999, 0 WHERE NOT EXISTS (TABLE gone)'"
	[ "$(./shop count) $(sql 'SELECT n FROM item WHERE id = 1')" = '2 2' ]
	sql 'INSERT INTO item SELECT generate_series(3, 12000), 0'
	[ "$(./shop count) $(sql 'SELECT n FROM item WHERE id = 1')" = '12000 12000' ]
}

@test "a commit does not let the server compile a trigger's scan" {
	start_postgres
	sed -i 's/item_update(call, &row) ?: item_get(call, 1, &row)/item_update(call, \&row)/' shop.c
	cellc $flags -o shop shop.c $libs
	OTHER=true ./shop stall
	[ "$(sql 'SELECT jit FROM item WHERE id = 1')" = off ]
}

@test "health names a hung program that locks rows, and its deadline frees them" {
	start_postgres 'hold = 3600'
	stall
	until_so 60 health_says 'shop*has kept a transaction open*item'
	run ! is_free
	kill -CONT $program
	wait $program
	until_so 60 cell -q health

	stall 6000
	until_so 60 is_free
	kill -CONT $program
	wait $program || true
}

@test "rows are freed if the program or the engine is silent for the setting hold" {
	start_postgres 'hold = 2'
	stall
	until_so 60 is_free
	kill -CONT $program
	wait $program

	stall
	stopped+=" $(node_pids postgres)"
	kill -STOP $stopped
	until_so 60 is_free
	kill -CONT $stopped
	wait $program
}
