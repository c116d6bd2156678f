#!/usr/bin/env bats
# The line `server = ADDRESS` of node.conf founds a mesh only once, and only after `cell init --server`.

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
}
teardown() { mesh_stop; }

is_server() { [ "$(mesh_on 1 cell gateway --json | jq .server)" = "${1:-true}" ]; }
has_no_order() { [ ! -e "${home[1]}/state/.node/found" ]; }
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
	complains 'founds no mesh'
	servers_remove 1 2 3
	servers_join 1 2
	until_so 60 servers_vote 1 3
	until_so 30 mesh_on 1 cell health
}

@test "cell init --server founds a new mesh, whether the node runs or not" {
	state_lose
	cp "$CELL_TOP/tests/formats/node-founded-1" "${home[1]}/run/node.conf.founded"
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

@test "a new machine with a copied line founds no mesh, and can be invited" {
	mesh_up 2 "server = ${ip[1]%.*}.2:7411"
	[ "$(cell gateway --json | jq .server)" = false ]
	run -8 cell health
	[[ $output == *'founds no mesh'*'cell gateway invite --server'*"cell init --server ${ip[2]}:7411"* ]]
	servers_join 2
	until_so 60 servers_vote 2 2
	until_so 30 cell health
}

@test "a server keeps its line and its state, as those of earlier releases do" {
	until_so 30 has_no_order
	mesh_down 1
	grep '^server' "${home[1]}/run/node.conf"
	mesh_again 1
	is_server
	until_so 30 cell health
}

@test "the stored order founds a mesh once, also if the hidden files outlast the state" {
	state_lose
	install -D "$CELL_TOP/tests/formats/node-found-1" "${home[1]}/state/.node/found"
	mesh_again 1
	is_server
	until_so 30 has_no_order
	mesh_down 1
	rm -r "${home[1]}"/state/*
	mesh_again 1
	is_server false
	until_so 30 complains 'founds no mesh'
}

@test "a second mesh that a script has founded is unhealthy once the old mesh dials it" {
	others_join
	state_lose
	mesh_on 1 cell -q init --server "${ip[1]}"
	mesh_again 1
	until_so 60 complains 'callers expect another key'
}

@test "an emptied node is unhealthy once the old mesh dials it, and founds a mesh with a warning" {
	others_join
	state_lose
	sed -i '/^server/d' "${home[1]}/run/node.conf"
	mesh_again 1
	until_so 40 complains 'callers expect another key'
	run -0 mesh_on 1 cell -q init --server "${ip[1]}"
	[[ $output == *warning*'callers expect another key'* ]]
	complains 'callers expect another key'

	# The advice is for the node that invites, and not for the healthy one.
	line=$(mesh_on 1 cell gateway invite --server)
	run ! mesh_on 2 sh -c "$line"
	[[ $output == *'is the inviter the wrong node'*'cell gateway leave'*'reset --force`' ]]
}

@test "a running node that founds a second mesh is unhealthy once the old mesh dials it" {
	others_join
	mesh_down 2
	mesh_down 3
	state_lose
	mesh_again 1
	cell -q init --server "${ip[1]}"
	until_so 30 cell health
	mesh_again 2
	until_so 40 complains 'callers expect another key'
}

@test "the alarm of a second mesh outlasts restarts and new members, until it is dismissed" {
	others_join
	mesh_down 2
	mesh_down 3
	state_lose
	mesh_on 1 cell -q init --server "${ip[1]}"
	mesh_again 1
	until_so 30 cell health
	mesh_down 1
	mesh_again 1
	mesh_again 2
	until_so 40 complains 'callers expect another key'
	mesh_down 2
	mesh_down 1
	mesh_again 1
	until_so 10 complains 'callers expect another key'
	mesh_up 4
	servers_join 4
	complains 'callers expect another key'

	servers_at 1
	advice=$(cell health | grep -o 'cell gateway dismiss [a-z-]*')
	$advice
	until_so 30 cell health
	mesh_down 1
	mesh_again 1
	until_so 30 cell health
}
