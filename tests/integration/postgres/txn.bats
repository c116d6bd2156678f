#!/usr/bin/env bats
# One transaction over celldb and PostgreSQL, and whoever of them is killed.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	for cell in macro celldb postgres txn; do
		cell -q run $cell
	done
	project_enter "$dir/project" bank
	compile_once "$CELL_TOP/tests/integration/postgres/transfer.c"
	./transfer begin
}

teardown() {
	postgres_stop
	node_stop
}

in_doubt() { sql "SELECT count(*) FROM pg_prepared_xacts"; }

@test "what is moved from one to the other is moved in both, or in none" {
	./transfer move 5
	[ "$(./transfer say)" = "995 2000" ]
	[ "$(sql 'SELECT amount FROM "right"')" -eq 1005 ]
	# One of them refuses: neither has done it.
	run ./transfer move 1000
	[ "$status" -eq 1 ] || [ "$status" -eq 2 ]
	run ! ./transfer move -2000
	[ "$(./transfer say)" = "995 2000" ]
	[ "$(in_doubt)" -eq 0 ]
}

@test "a connection that has seen many statements prepares, commits and isolates as before" {
	./transfer ask
	./transfer move 5
	./transfer move 5
	[ "$(./transfer say)" = "990 2000" ]
	! grep ERROR "$dir/pg.log" || false
	# In the hands of nobody: the last one has been carried out at once, not by who looks for the lost.
	[ "$(in_doubt)" -eq 0 ]
}

@test "transactions over other rows are not in each other's way" {
	for id in 2 3 4 5; do ./transfer apart $id 1; done
	# So that PostgreSQL knows how small the table is, and would read all of it for one row.
	sql ANALYZE
	for id in 2 3 4 5; do
		./transfer apart $id 15 &
		jobs[id]=$!
	done
	for id in 2 3 4 5; do wait "${jobs[id]}"; done
	[ "$(sql 'SELECT sum(amount) FROM "right" WHERE id > 1')" -eq 120 ]
}

@test "without prepared transactions it says which setting is missing" {
	pg_kill QUIT
	pg_server max_prepared_transactions=0
	run ! ./transfer move 5
	[[ $output == *max_prepared_transactions* ]]
	[ "$(./transfer say)" = "1000 2000" ]
}

@test "whoever is killed, the money is all there, and nothing stays in doubt" {
	: >out
	./transfer moves >out 2>err &
	load=$!
	for cell in postgres txn celldb postgres txn celldb postgres program postgres txn; do
		n=$(wc -l <out)
		until [ "$(wc -l <out)" -gt $((n + 7)) ]; do kill -0 $load; sleep 0.02; done
		if [ $cell = program ]; then
			kill -9 $load
			wait $load || true
			./transfer moves >out 2>>err &
			load=$!
		else
			node_kill $cell
		fi
	done
	n=$(wc -l <out)
	until [ "$(wc -l <out)" -gt $((n + 7)) ]; do kill -0 $load; sleep 0.02; done
	kill $load
	wait $load || true
	cat err
	[ ! -s err ]
	waits=0
	until [ "$(in_doubt)" -eq 0 ]; do
		waits=$((waits + 1))
		[ $waits -lt 50 ] || { cell postgres; cell txn list; false; }
		sleep 0.1
	done
	run ./transfer say
	[ "${output#* }" = 2000 ]
}
