#!/usr/bin/env bats
# Aggregates whose events are in raft, on three nodes.

load bank
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	compile_setup
	mesh_start 3 'replicas = *'
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	# The projection fails until the table gate has a row.
	place=raft bank_build 's/^#define FEE.*/&\nstruct [[db::table]] gate { [[db::key]] uint64_t id; };/
		s/^\terr = branch_get.*/if (gate_get(call, 1, \&(struct gate){ 0 })) return CELL_UNAVAILABLE;\n&/'
	printf '%s\n' '[serves]' 'remote = */*' >>bank.cell
}

teardown() { mesh_stop; }

banks_run() { for i in 1 2 3; do mesh_on "$i" cell -q run "$PWD/bank.cell"; done; }
topic_on() { mesh_on "$1" cell stream topics bank.account --json | jq -r '.topics[0] | "\(.log) \(.end)"'; }
topic_use() {
	cell call stream declare '{"name": "bank.account"}'
	cell stream publish bank.account '{"id": "none"}'
}
# emit I: an event on that node
emit() { mesh_on "$1" cell call "bank@${name[$1]}" Deposit '{"id": 1, "cents": 5}'; }

# survives_loss_of I: the projection is behind when that node is lost
survives_loss_of() {
	local other=$(($1 % 3 + 1))
	mesh_kill "$1"
	until_so 60 mesh_on "$other" cell db put gate id=1
	until_so 90 prints 5 mesh_on "$other" branch 1
}

@test "a new aggregate has a replicated topic, and the owner of each node reads its events" {
	banks_run
	emit 1
	for i in 1 2 3; do until_so 60 prints "raft 1" topic_on "$i"; done
	for i in 1 1 1 2 2 2 3 3 3; do
		[ "$(mesh_on "$i" cell events at bank/account 1 | jq -r .state.balance)" = 5 ]
	done
	survives_loss_of 1
	mesh_on 2 cell events rebuild bank/keep_branches
}

@test "a topic with messages stays on its node, and a sweep makes up for its loss" {
	mesh_on 1 topic_use
	mesh_on 1 cell -q run "$PWD/bank.cell"
	emit 1
	until_so 60 prints "embedded 2" topic_on 1
	until_so 60 prints 0 cell db count cell_outbox
	banks_run
	[ "$(topic_on 2)" = "embedded 0" ]
	run ! mesh_on 1 cell health --mesh --redundancy
	[[ $output == *"cell stream replicate bank.account"* ]]
	survives_loss_of 1
}

@test "a topic that one node has used stays on each node, until it is replicated" {
	mesh_on 1 topic_use
	until_so 60 mesh_finds 3 stream 1
	cell -q run "$PWD/bank.cell"
	cell db put gate id=1
	emit 3
	until_so 60 prints "embedded 1" topic_on 3
	run ! mesh_on 1 cell events at bank/account 1
	[[ $output == *"use a node that runs it"* ]]
	cell stream replicate bank.account
	mesh_on 1 cell -q run "$PWD/bank.cell"
	emit 1
	until_so 60 prints 10 branch 1
	until_so 60 prints "raft 3" topic_on 2
	until_so 60 mesh_on 1 cell health stream
}
