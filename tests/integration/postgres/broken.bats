#!/usr/bin/env bats
# Health names a program's statement that the server can no longer prepare.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	mesh_up 1
	postgres_start
	project_enter "$BATS_TEST_TMPDIR/shop" shop
	sql "CREATE TABLE task (id bigint PRIMARY KEY, worker text); CREATE TABLE note (id bigint);
		CREATE FUNCTION rate() RETURNS bigint LANGUAGE sql AS 'SELECT 1'"
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[postgres::table(external = true)]] task { [[postgres::key]] int64_t id; };
		[[postgres::query("SELECT count(worker) + rate() FROM task, note")]]
		int workers_count(struct cell_call *call, int64_t *ret);
		[[postgres::query("SELECT count(worker) FROM task", atomic = true)]]
		int busy_count(struct cell_call *call, int64_t *ret);
		struct [[cell::message]] number { int64_t n; };
		[[cell::service("shop")]];
		[[cell::handler]] static int workers(struct cell_call *call, const struct number *, struct number *out)
		{ return workers_count(call, &out->n); }
		[[cell::handler, postgres::atomic]] static int busy(struct cell_call *call, const struct number *, struct number *out)
		{ return busy_count(call, &out->n); }
	C
	printf '[uses]\npostgres = app macro\n[deploy]\nwait = 10ms\n' >shop.cell
	cellc --start $flags -o shop shop.c $main $libs
	cell deploy .
	cell call shop workers
}

teardown() {
	postgres_stop
	mesh_stop
}

health_says() { ! cell health >health 2>&1 && grep "$1" health; }

is_replaced() { [[ $(node_pids shop) =~ ^[0-9]+$ && ${BASH_REMATCH[0]} != "$1" ]]; }

# The cell prepares a broken statement at each look, and the server logs that.
looks() { grep -c 'STATEMENT:.*count(worker) + rate()' "$dir/pg.log"; }
has_looks() { [ "$(looks)" -ge "$1" ]; }

# breaks CHANGE UNDO METHOD PATTERN
breaks() {
	sql "$1"
	run ! cell call shop "$3"
	until_so 20 health_says "$4"
	sql "$2"
	until_so 20 cell health
}

@test "a missing column, table or function fails health until it is back" {
	breaks 'ALTER TABLE task RENAME worker TO w' 'ALTER TABLE task RENAME w TO worker' \
		workers 'shop: .*"worker".*SELECT count(worker) + rate()'
	breaks 'ALTER TABLE task RENAME worker TO w' 'ALTER TABLE task RENAME w TO worker' \
		busy 'shop: .*"worker".*SELECT count(worker) FROM'
	breaks 'ALTER TABLE note RENAME TO n' 'ALTER TABLE n RENAME TO note' workers 'shop: .*"note"'
	breaks 'ALTER FUNCTION rate RENAME TO r' 'ALTER FUNCTION r RENAME TO rate' workers 'shop: .*rate()'
}

@test "the alarm outlasts a crash, and ends with a revision that is mended" {
	sql 'ALTER TABLE task RENAME worker TO w'
	run ! cell call shop workers
	until_so 20 health_says '"worker"'
	old=$(node_pids shop)
	kill -9 "$old"
	until_so 20 is_replaced "$old"
	# One look may have begun before. The third begins when the second has given its verdict.
	until_so 20 has_looks $(($(looks) + 3))
	health_says '"worker"'
	sed -i 's/count(worker)/count(w)/' shop.c
	cellc $flags -o shop shop.c $main $libs
	cell deploy .
	until_so 30 cell health
}
