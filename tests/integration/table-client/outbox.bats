#!/usr/bin/env bats
# The outbox and the inbox on local tables: see cell-outbox(7).

load outbox/bank

setup() {
	compile_setup
	node_start
	bank_start local
}

teardown() { node_stop; }

syncs() { cell db stats --json | jq .batches; }

@test "a call leaves after its commit, with its values, and not after a rollback" {
	run ! transfer 100 '"fails": true'
	cell call bank Transfer --value tenant=north '{"account": 1, "cents": 5}'
	until_so 30 prints "5 0" books
	[ "$(cell call ledger Count | jq -r .value)" = north ]
	# A program that is no cell sends before it ends, from an outbox of its own.
	teller post
	[ "$(books)" = "10 0" ]
	[ "$(entries teller.outside)" = "" ]
	[ "$(ledger_runs)" = 2 ]
}

@test "a call that the program may not make is refused before the commit" {
	run ! transfer 1 '"to": "pinger"'
	[[ $output == *'PERMISSION_DENIED: bank.cell has no [uses] pinger'* ]]
	run ! transfer 1 '"to": "greeter"'
	[[ $output == *'PERMISSION_DENIED: bank may not use channel 0 of greeter'* ]]
	run ! transfer 1 '"waits": true'
	[[ $output == *'no future and no stream: use the plain stub'* ]]
	[ "$(cell db count bank/account)" = 0 ]
}

@test "a mistyped name starts no other database" {
	run ! cell outbox list bnak
	[[ $output == *"no running database has the table bnak/cell_outbox"* ]]
	[ "$(cell ps --json | jq '[.instances[] | select(.cell == "postgres")] | length')" = 0 ]
}

@test "100 callers with one key: the handler commits once, and all get its reply" {
	story_of_one_key
}

@test "an entry adds no sync to its commit, and entries that wait are joined" {
	local before
	pause_begin
	transfer 1 '"joins": true'
	before=$(syncs)
	for _ in {1..10}; do transfer 1 '"joins": true'; done
	[ $(($(syncs) - before)) = 10 ]
	[ "$(books)" = "0 0" ]
	pause_end
	until_so 30 prints "11 0" books
	[ "$(ledger_runs)" = 1 ]
}
