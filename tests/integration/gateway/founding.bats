#!/usr/bin/env bats
# The line `server = ADDRESS` of node.conf founds a mesh only once.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

# The first node founds a mesh at its start.
setup() {
	mesh_up 1
	mesh_down 1
	cell -q init --server "${ip[1]}"
	mesh_again 1
	until_so 30 servers_vote 1 1
	record=${home[1]}/run/node.conf.founded
}
teardown() { mesh_stop; }

is_server() { [ "$(mesh_on 1 cell gateway --json | jq .server)" = "${1:-true}" ]; }
complains() { [[ $(mesh_on 1 cell health) == *"$1"* ]]; }

others_join() {
	local i
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
}

state_lose() {
	mesh_down 1
	rm -r "${home[1]}/state"
}

@test "a first server that has lost its state founds no second mesh, and can be invited" {
	others_join
	state_lose
	mesh_again 1
	is_server false
	complains 'founds no second mesh'
	servers_remove 1 2 3
	servers_join 1 2
	until_so 60 servers_vote 1 3
	until_so 30 mesh_on 1 cell health
}

@test "cell init --server founds a new mesh, whether the node runs or not" {
	state_lose
	cp "$CELL_TOP/tests/formats/node-founded-1" "$record"
	mesh_again 1
	is_server false
	cell -q init --server "${ip[1]}"
	is_server
	until_so 30 cell health

	state_lose
	cell -q init --server "${ip[1]}"
	mesh_again 1
	is_server
	until_so 30 cell health
}

@test "a server of an earlier release gets the record" {
	mesh_down 1
	rm -f "$record"
	mesh_again 1
	until_so 30 cmp "$record" "$CELL_TOP/tests/formats/node-founded-1"
}

@test "a new machine with the old line is unhealthy once the old mesh dials it" {
	others_join
	state_lose
	rm -f "$record"
	mesh_again 1
	until_so 60 complains 'callers expect another key'
}
