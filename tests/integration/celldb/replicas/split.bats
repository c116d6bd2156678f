#!/usr/bin/env bats
# Transactions over the databases of a lone node's celldb: local, raft, shards and gossip.

load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/split/mover.c"
	node_start
	cell -q run celldb
	./mover open rlg
}

teardown() { node_stop; }

is_refused_for() { [[ $(./mover hurry "${@:2}" 2>&1) == *"is locked by transaction ${1:0:16}"* ]]; }

@test "a lone node commits in all its databases or in none, without a cluster" {
	./mover move l r 1 2 3
	[ "$(./mover show l r 1 2 3)" = "96 101 101 101 101" ]
	cell db put purse id=3 balance=1
	run -1 ./mover move 3 l r 1 2
	[[ $output == *"balance >= 0"* ]]
	[ "$(./mover show l r 1 2 3)" = "96 101 101 101 1" ]
	[ "$(cell txn list --json | jq -c '[.transactions, .committed]')" = '[[],1]' ]
}

@test "increments count in all databases of a commit or in none" {
	./mover charge r 1 2 3 3
	[ "$(./mover show r 1 2 3)" = "99 99 99 98" ]
	cell db put purse id=3 balance=0
	run -1 ./mover charge r 1 2 3
	[[ $output == *"balance >= 0"* ]]
	[ "$(./mover show r 1 2 3)" = "99 99 99 0" ]
}

@test "a commit that is sent again is answered as before, with its rows in order" {
	first=$(./mover insert a)
	[[ $first == "101 102 103 104 105 106 at "[1-9]* ]]
	[ "$(./mover insert a)" = "$first" ]
	node_kill celldb
	[ "$(./mover insert a)" = "$first" ]
	run ! ./mover insert b
	[[ $output == *"there is vault with id"* ]]
}

@test "cell txn shows the databases of a transaction, and frees their rows" {
	id=$(TIMEOUT_MS=30000 ./mover prepare)
	run -0 cell txn show "$id"
	[[ $output == *pending*"celldb, celldb/raft, celldb/shard-"* ]]
	# A transaction or a write that waits in vain says why before its deadline.
	until_so 10 is_refused_for "$id" 1 r
	until_so 10 is_refused_for "$id" 1
	cell txn abort "$id"
	until_so 30 ./mover move 1 r 2 3
	run ! ./mover commit "$id"
	[ "$(./mover show r 1 2 3)" = "101 97 101 101" ]
}

@test "a single scan of all shards is checked" {
	[ "$(./mover once purses "[ \$run -gt 2 ] || ./mover charge 1")" = "2400 2399 2398 " ]
}

@test "a single read does not pass a prepared commit" {
	for read in r 1 vaults; do
		./mover open r
		id=$(TIMEOUT_MS=30000 ./mover prepare)
		run -0 ./mover once $read "[ \$run != 3 ] || ./mover commit $id"
		[[ $output == "100 100 100"*" 0 " ]]
	done
}

@test "writers do not starve a single read of one database" {
	[ "$(./mover once r './mover charge r')" = "100 99 " ]
	[ "$(./mover once vaults './mover charge r')" = "98 97 " ]
}

@test "a refusal has its reads checked, also those of an open cursor" {
	for read in r vaults; do
		./mover open r
		run ! ./mover refuse $read "[ \$run != 1 ] || ./mover charge r"
		[[ $output == *"only 99"* ]]
	done
}

@test "a refused write has the reads of the other databases checked" {
	for read in 1 l; do
		run ! ./mover clash $read "[ \$run != 1 ] || ./mover move $read 2"
		[[ $output == *"100 99 "* ]]
		[[ $output == *"there is vault with id 1"* ]]
	done
}

@test "a single get that cannot run again waits for a prepared commit, and for no other" {
	[ "$(./mover manual r './mover charge r' && echo passed)" = "100 passed" ]
	id=$(TIMEOUT_MS=30000 ./mover prepare)
	run -7 ./mover manual r true
	[[ $output == *"is locked by transaction ${id:0:16}"* ]]
	./mover commit "$id"
	[ "$(./mover manual r true)" = "0 " ]
}

@test "a plain write waits for a locked row" {
	TIMEOUT_MS=1500 until_so 30 ./mover prepare
	./mover open r
	[ "$(./mover show r 1 2 3)" = "100 100 100 100" ]
}

@test "gossip tables are written alone, and read with any others" {
	for other in l r 1; do
		run -1 ./mover move g $other
		[[ $output == *"cannot write the gossip table tip together with"*"use two transactions"* ]]
	done
	[ "$(./mover show g l r 1)" = "100 100 100 100" ]
	./mover move r 1
	./mover copy r g
	./mover copy g 2
	[ "$(./mover show g 2)" = "99 99" ]
}

@test "a write to gossip tables stands on what it has read of others" {
	./mover tip a
	./mover copy r g
	./mover insert b
	./mover tip a
	run -7 ./mover tip c
	[[ $output == *"vault with id 102 has changed since it was read"* ]]
	[ "$(./mover show g)" = 100 ]
}
