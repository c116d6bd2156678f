#!/usr/bin/env bats
# Rows that expire, in an adopted table.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
}

teardown() {
	postgres_stop
	node_stop
}

@test "a timestamp may be old, and the program's first query sees no expired row" {
	sql "CREATE TABLE permit (id integer PRIMARY KEY, until timestamptz NOT NULL);
		INSERT INTO permit VALUES (1, '1975-01-01'), (2, '2200-01-01')"
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[postgres::table]] permit { [[postgres::key]] int32_t id; [[postgres::expires]] cell_time until; };
		[[postgres::query("SELECT count(*) FROM permit")]] int permits(struct cell_call *call, int64_t *ret);
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			int64_t n = 0;
			int err = permits(call, &n);

			printf("%d", (int)n);
			return cell_exit(call, err);
		}
	C
	run -0 cellc --start $flags -o shop shop.c $libs
	[[ $output == *"once the program runs"* ]]
	[ "$(./shop)" = 1 ]
}
