#!/usr/bin/env bats
# The files of one consensus member. To time a restart with a long log:
#
#	LOG_ENTRIES=1000000 make test T=consensus_store

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	NODE_NAME=store$$ node_start
	consensus_start_alone
	cell -q retire consensus
	state=$CELL_STATEDIR/consensus
}

teardown() { node_stop; }

start() {
	# The folder is another user's if the node is root's.
	chown -R --reference="$state" "$state"
	cell -q run consensus
}

kv() { cell consensus --retry 30s "$@"; }

@test "a full store takes deletes, and then writes again by itself" {
	echo 'max-size = 1M' >"$state/consensus.conf"
	start
	head -c 600000 /dev/zero | kv put a
	head -c 600000 /dev/zero | kv put b
	run ! kv put c 1
	[[ $output == *"not done"*"store is full"* ]]
	until_so 20 consensus_says '.trouble | test("store is full")?'
	[ "$(kv get b | wc -c)" -eq 600000 ]
	kv delete a
	kv put c 1
	until_so 20 consensus_says '(.trouble // "") == ""'
}

# restart WHAT: start the cell, and read what the last entries wrote
restart() {
	local since=${EPOCHREALTIME/./} pair
	start
	pair=$(kv get key/000 --json)
	[ -z "${LOG_ENTRIES:-}" ] || echo "# $1: $(((${EPOCHREALTIME/./} - since) / 1000)) ms" >&3
	[ "$(jq .version <<<"$pair")" -eq $((entries / 1000)) ]
}

@test "a member starts with a long log" {
	entries=${LOG_ENTRIES:-60000}
	consensus_files "$state" append "$entries"
	cp -r "$state/log" "$dir/long"
	sync "$dir"/long/*
	restart "the store has none of the log"
	cell -q retire consensus
	rm -r "$state/log"
	mv "$dir/long" "$state/log"
	restart "the store has all of it"
}
