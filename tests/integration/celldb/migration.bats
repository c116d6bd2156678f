#!/usr/bin/env bats
# db::migration, and the same on the other databases.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/project" ledger
}

teardown() {
	postgres_stop
	node_stop
}

# releases SED-SCRIPT N...: build ./ledgerN from the edited source
releases() {
	sed "$1" "$BATS_TEST_DIRNAME/exec/ledger.c" >ledger.c
	for n in "${@:2}"; do
		cellc $flags -DRELEASE="$n" -o "ledger$n" ledger.c "$CELL_BUILD/lib/libcell-main.a" $libs
	done
}

states() { cell db migrations ledger --json | jq -r '.[] | "\(.number) \(.name) \(.done)"' | xargs; }

three_at_once() {
	local pids=()

	for i in 1 2 3; do
		./ledger2 >"said.$i" &
		pids+=($!)
	done
	wait "${pids[@]}"
	[ "$(sort -u said.*)" = '123;123;123;' ]
	[ "$(states)" = '1 opening true 2 at_once true 10 in_steps true' ]
}

@test "each migration commits once: after a kill, a rollback and a restore" {
	releases '' 1 2 3
	[ "$(./ledger1)" = '1;1;1;' ]
	cell db backup first.mdb
	LEDGER_DIES=1 run -137 ./ledger2
	[ "$(./ledger1)" = '123;12;12;' ]
	[ "$(states)" = '1 opening true 2 at_once true 10 in_steps false' ]
	three_at_once
	run -1 ./ledger3
	[[ $output == *'migration 11 (failing): no rate: 123;123;123;' ]]

	cell disable celldb
	rm -r "$CELL_STATEDIR/celldb"
	cell db restore first.mdb
	cell enable celldb
	cell -q run celldb
	[ "$(states)" = '1 opening true' ]
	three_at_once

	releases s/opening/other/ 1
	run -1 ./ledger1
	[[ $output == *'the function opening ran under this number'* ]]
	run -1 releases 's/migration(2)/migration/' 2
	[[ $output == *cell_migration_number_1* ]]
}

@test "a cell migrates before it serves, and does not start if that fails" {
	releases 's/table]]/table(replicate = "raft")]]/; 1i#define SERVES' 2 3
	cp ledger2 ledger
	cell run ./ledger
	[ "$(cell db count account --where 'balance == 123')" = 3 ]
	cell stop ledger
	mv ledger3 ledger
	run ! cell run ./ledger
	[[ $output == *'migration 11 (failing): no rate'* ]]
}

@test "three programs migrate PostgreSQL at once" {
	postgres_skip
	postgres_start
	cell -q run postgres
	releases s/db::/postgres::/ 2
	three_at_once
}
