#!/usr/bin/env bats
# What version 1 of replicated tables has stored. The files have the tables of replicas/vault.c.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	NODE_NAME=copies$$ node_start
	files=$CELL_TOP/tests/formats/replicas-1
}

teardown() { node_stop; }

has_rows() {
	[ "$(cell db get card 1 --json | jq -r .pin)" = opensesame ]
	[ "$(cell db get post 1 --json | jq -c '[.likes, .pin]')" = '[5,"rumour"]' ]
	[ "$(cell db count memo)" = 1 ]
	for id in 1 2 3 4 5 6; do
		[ "$(cell db get box $id --json | jq -r .pin)" = box$id ]
	done
}

# Only the log has the second card.
@test "the copies of a cluster's member, and the entries of their logs, open whole" {
	tar -xzf "$files/state.tar.gz" -C "$CELL_STATEDIR"
	consensus_start_alone
	cell -q run celldb
	until_so 30 cell db count card
	has_rows
	[ "$(cell db get card 2 --json | jq -r .pin)" = late ]
	[ ! -e "$CELL_STATEDIR/celldb/aside" ]
	cell db -q put card id=3 pin=new
}

@test "a backup of all modes, and its keys, are restored whole" {
	cell db -q restore "$files/backup" --keys "$files/keys"
	cell -q run celldb
	has_rows
}

awaits_other() { [[ $(cell health celldb) == *"stored is moving the tables of its own backup"* ]]; }

# The node "stored" was restored from that backup. It has claimed the store, and moved no table.
@test "the claim of a restored node holds others back, and lets that node go on" {
	tar -xzf "$CELL_TOP/tests/formats/move-2/state.tar.gz" -C "$CELL_STATEDIR"
	id=$CELL_STATEDIR/celldb/restored-id
	own=$(<"$id")
	echo 1 >"$id"
	consensus_start_alone
	cell -q run celldb
	until_so 30 awaits_other
	echo "$own" >"$id"
	until_so 30 cell db count card
	has_rows
	[ ! -e "$id" ]
	[ ! -e "$CELL_STATEDIR/celldb/aside" ]
}

# It has the tables of shards/people.c.
@test "a backup with homes is restored, and each key finds its shard" {
	files=$CELL_TOP/tests/formats/homes-1
	cell db -q restore "$files/backup" --keys "$files/keys"
	cell -q run celldb
	for id in 1 2 3 4 5 6; do
		[ "$(cell db get customer eu $id --json | jq -r .name)" = Ada ]
	done
	[ "$(cell db get customer us 1 --json | jq -r .pin)" = 1234 ]
}
