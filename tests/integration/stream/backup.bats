#!/usr/bin/env bats
# The backup of one node has its copy of the replicated topics. That copy may lag.

load stream
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() { compile_setup; }
teardown() {
	[ -z "${new:-}" ] || on_copy cell -q down || true
	if [ ${#cores[@]} -gt 0 ]; then mesh_stop; else node_stop; fi
}

on_copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$new "$@"; }
ids() { cell stream tail orders --json 2>/dev/null | jq .value.id | xargs; }

first_publish() {
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	until_so 60 cell stream publish orders '{"id": 1}'
}

lone_start() {
	node_start "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	cell -q deploy consensus
	first_publish
}

# restored_has IDS: a new node with the backup has these messages
restored_has() {
	new=$dir/new/state
	on_copy cell -q restore "$dir/node.tar"
	on_copy cell -q init --name "copy$$"
	on_copy cell -q up
	on_copy cell -q deploy consensus
	until_so 20 prints "$1" on_copy ids
}

@test "a backup has the last messages of a stream that was just killed" {
	lone_start
	cell stream publish orders '{"id": 2}'
	pid=$(node_pids stream)
	kill -STOP "$pid"
	cell -q disable stream 3>&- &
	until_so 60 test -e "$CELL_STATEDIR/.disabled/stream"
	kill -KILL "$pid"
	wait $!
	until_so 60 prints "" node_pids stream
	cell -q enable stream
	cell -q backup "$dir/node.tar"
	restored_has "1 2"
}

@test "the backup of a lone node is whole while stream is disabled, and without a cluster" {
	lone_start
	cell -q disable stream
	until_so 60 prints "" node_pids stream
	cell -q backup "$dir/node.tar"
	prints "" node_pids stream
	new=$dir/new/state
	on_copy cell -q restore "$dir/node.tar"
	[ -s "$new/stream/raft/data.mdb" ]
	on_copy cell -q init --name "copy$$"
	on_copy cell -q up
	on_copy cell -q enable stream
	on_copy cell -q backup "$dir/copy.tar"
	tar -tf "$dir/copy.tar" | grep -x state/stream/raft/data.mdb
}

@test "a backup is incomplete if the copy cannot catch up, and it can still be restored" {
	mesh_start 3
	consensus_start 3
	mesh_on 1 first_publish
	for n in 1 2 3; do until_so 60 prints 1 mesh_on $n ids; done

	mesh_on 3 cell -q disable stream
	until_so 60 prints "" mesh_on 3 node_pids stream
	mesh_on 1 cell stream publish orders '{"id": 2}'
	run -8 mesh_on 3 cell -q backup "$dir/stale.tar"
	[[ $output == *"it lacks the newest replicated data of stream"*"cell enable stream"* ]]
	run -8 cell backup --verify "$dir/stale.tar"
	mesh_on 3 cell -q backup "$dir/partial.tar" --without stream
	mesh_on 3 cell -q enable stream
	until_so 60 mesh_on 3 is_healthy
	mesh_on 3 cell -q backup "$dir/whole.tar"

	mesh_down 2
	mesh_down 3
	run -8 mesh_on 1 cell -q backup "$dir/node.tar" --without consensus
	[[ $output == *"it lacks the newest replicated data of stream"* ]]
	restored_has "1 2"
}
