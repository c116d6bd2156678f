#!/usr/bin/env bats
# Jobs on several nodes.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/clock"

setup_file() {
	node_start
	shop_build local -DTICK
	SHOP_EDIT='s/db::table/&(replicate = "raft")/' shop_build raft
	node_stop
}
teardown_file() { node_stop; }

teardown() { replicas_stop && clock_stop; }

# shops_run VERSION NODE...
shops_run() {
	local node
	for node in "${@:2}"; do
		dir=${home[node]} mesh_on "$node" shop_run "$1"
	done
}

# The due times that have had a run, on any node, since the time $since.
started() {
	local node
	for node in 1 2; do
		mesh_on $node cell jobs list --json shop/tick
	done | jq -r --argjson since "$since" '.runs[].id | select(fromdate > $since)'
}
has_started() { [ "$(started | wc -l)" -ge "$1" ]; }

@test "one node starts each due time, and without a cluster health says that all do" {
	replicas_start 0 2
	shops_run local 1 2
	until_so 60 mesh_on 2 health_says "each node of the mesh starts its own runs"
	consensus_start 2
	for node in 1 2; do until_so 60 mesh_on $node is_healthy; done
	since=$((EPOCHSECONDS + 1))
	until_so 60 has_started 4
	[ -z "$(started | sort | uniq -d)" ]
}

@test "a node that stops fails no run that waits for another node's run" {
	replicas_start 1 2
	shops_run local 1
	mesh_on 1 switch hold
	until_so 60 prints 1 mesh_on 1 counted tick .running
	shops_run local 2
	until_so 60 prints 1 mesh_on 2 counted tick .running
	id=$(mesh_on 2 cell jobs list --json shop/tick | jq -r '.runs[] | select(.state == "running").id')
	mesh_down 2
	mesh_on 1 switch open
	mesh_again 2
	shops_run local 2
	mesh_on 2 reaches tick "$id" 'done'
}

@test "a node whose clock is ahead keeps the finished runs of the others" {
	clock_start
	replicas_start 1 2
	mesh_on 2 clock_set +192h gateway jobs
	shops_run raft 1
	mesh_on 1 start mail 1 plain
	mesh_on 1 reaches mail 1 'done'
	mesh_on 1 cell -q disable jobs
	shops_run raft 2
	# Each look at a job ends with its sweep.
	for i in 2 3; do
		mesh_on 2 start mail $i plain
		mesh_on 2 reaches mail $i 'done'
	done
	[ "$(mesh_on 2 field mail 1 .state)" = 'done' ]
}

@test "a node whose clock is ahead leaves a running attempt to its node" {
	clock_start
	replicas_start 1 2
	mesh_on 2 clock_set +8h gateway jobs
	shops_run raft 1
	mesh_on 1 start mail 1 hold
	mesh_on 1 reaches mail 1 running
	shops_run raft 2
	mesh_on 2 start mail 3 plain
	mesh_on 2 reaches mail 3 'done'
	mesh_on 1 switch open
	mesh_on 1 reaches mail 1 'done'
	[ "$(mesh_on 1 diary 1)" = mail ]
}

@test "a node takes over a lease from the time when all clocks were ahead" {
	clock_start
	replicas_start 3 3
	for node in 1 2 3; do mesh_on $node clock_set +8h gateway jobs; done
	shops_run raft 3
	mesh_on 3 start mail 1 hold
	until_so 60 prints mail mesh_on 3 diary 1
	mesh_kill 3
	for node in 1 2; do mesh_on $node clock_set +0 gateway jobs; done
	until_so 60 shops_run raft 1
	until_so 100 prints 'mail mail' mesh_on 1 diary 1
}

@test "nodes that share the tables keep one limit, and run each workflow once" {
	replicas_start 1 2
	shops_run raft 1 2
	for i in 1 2 3 4; do mesh_on $((i % 2 + 1)) start mail $i hold; done
	until_so 60 prints 2,2 mesh_on 2 counted mail '[.running, .waiting] | @csv'
	for i in 11 12 13 14; do mesh_on $((i % 2 + 1)) start fulfil $i sleep 50ms; done
	for i in 11 12 13 14; do
		mesh_on 1 reaches fulfil $i 'done'
		[ "$(mesh_on 2 diary $i)" = "charge reserve ship" ]
	done
	[ "$(mesh_on 1 counted mail .running)" = 2 ]
	mesh_on 1 switch open
	until_so 60 prints 4 mesh_on 1 counted mail .done
}

@test "nodes that all stop at once fail no run of a schedule" {
	replicas_start 3 3
	for node in 1 2 3; do
		shops_run local $node
		mesh_on $node switch hold
		until_so 60 prints 1 mesh_on $node counted tick .running
	done
	kill "${cores[@]}"
	wait "${cores[@]}"
	for node in 1 2 3; do mesh_again $node; done
	shops_run local 1 2 3
	for node in 1 2 3; do mesh_on $node switch open; done
	since=$EPOCHSECONDS
	until_so 60 has_started 2
	for node in 1 2 3; do
		[ "$(mesh_on $node cell jobs list --json shop/tick | jq 'any(.runs[]; .state == "failed")')" = false ]
	done
}
