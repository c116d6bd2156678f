#!/usr/bin/env bats
# db::migration on celldb.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load exec/ledger

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/project" ledger
}

teardown() { node_stop; }

restore() {
	cell disable celldb
	rm -r "$CELL_STATEDIR/celldb"
	cell db restore "$1"
	cell enable celldb
	cell -q run celldb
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

	restore first.mdb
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
	printf '[cell]\nname = ledger\nexec = ledger\n[uses]\ncelldb = app macro\n' >ledger.cell
	cell run ./ledger.cell
	[ "$(cell db count account --where 'balance == 123')" = 3 ]
	cell disable ledger
	mv ledger3 ledger
	cell enable ledger
	run ! cell run ./ledger.cell
	[[ $output == *'migration 11 (failing): no rate'* ]]
}

@test "a migration that format 1 has noted goes on" {
	gunzip <"$CELL_TOP/tests/formats/migrations-1.gz" >half.mdb
	restore half.mdb
	[ "$(states)" = '1 opening true 2 at_once true 10 in_steps false' ]
	releases '' 2
	three_at_once
}
