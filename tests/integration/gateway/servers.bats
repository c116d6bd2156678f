#!/usr/bin/env bats
# Servers: who becomes one, and what follows from that.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/deploy"

teardown() { mesh_stop; }

is_server() { [ "$(mesh_on "$1" cell gateway --json | jq .server)" = "${2:-true}" ]; }
# observes I J: the owner of node I may read the logs of node J
observes() { mesh_on "$1" cell logs "gateway@${name[$2]}"; }

@test "three servers vote and observe each other, also after a restart" {
	servers_start 3
	observes 1 3
	observes 3 2
	mesh_on 2 cell health --mesh
	mesh_down 3
	mesh_again 3
	is_server 3
	until_so 10 observes 2 3
	until_so 20 servers_vote 3 3
}

@test "a plain member gets nothing, gives nothing, and makes no server" {
	servers_start 2
	mesh_up 3
	mesh_up 4
	mesh_join 3
	until_so 10 servers_are 3 2
	run -5 observes 3 1
	run -5 observes 1 3

	run -5 mesh_on 3 cell gateway invite --server
	[[ $output == *"only a server invites a server"* ]]
	run ! mesh_on 3 cell init --server "${ip[3]}"
	[[ $output == *"the mesh has servers already"* ]]
	for host in 1 3; do
		line=$(mesh_on $host cell -q gateway invite)
		run -5 mesh_on 4 sh -c "$line --server"
		[[ $output == *"this token is for a plain member"* ]]
	done
	is_server 3 false
	is_server 4 false
	servers_are 1 2
	servers_vote 1 2
}

@test "node.conf refuses, before and after" {
	servers_start 2
	mesh_up 3 "server = no"
	run ! servers_join 3
	[[ $output == *'says "server = no"'* ]]
	run ! mesh_on 3 cell init --server "${ip[3]}"
	[[ $output == *'says "server = no"'* ]]

	observes 1 2
	echo "server = no" >>"${home[2]}/run/node.conf"
	until_so 10 servers_are 1 1
	is_server 2 false
	run -5 observes 1 2
	run -5 observes 2 1
}

@test "a former server changes no deployment, and the servers run none of its new programs" {
	servers_start 3
	servers_at 3
	shop_version one
	cell deploy "$shop"
	cell drain "${name[3]}"
	echo "server = no" >>"${home[3]}/run/node.conf"
	until_so 10 servers_are 1 2
	until_so 10 servers_are 2 2

	run -5 cell scale shop 2
	until_so 10 mesh_on 1 cell scale shop 2

	mv "$shop/shop.cell" "$shop/other.cell"
	run ! cell deploy "$shop/other.cell" --node "${name[1]}"
	[[ $output == *"it runs no bundles of ${name[3]}"* ]]
}

@test "the others take over from a removed server, which comes back as a plain member" {
	servers_start 3
	shop_version one
	mesh_on 3 cell deploy "$shop" --node "${name[3]}"
	cell consensus remove "${name[3]}"
	servers_remove 3 1 2
	servers_vote 1 2
	until_so 30 cell deploy "$shop" --node "${name[1]}"
	[ "$(shop_on 1)" = 1 ]
	mesh_on 3 cell -q gateway leave --force
	mesh_join 3
	mesh_wait 3
	is_server 3 false
	servers_are 1 2
	run -5 observes 3 1
	servers_join 3 2
	until_so 10 observes 3 1
	until_so 30 servers_vote 1 3
}

@test "the members of a mesh with a cluster become servers, one by one" {
	mesh_start 3
	mesh_on 1 cell -q deploy consensus --node "${name[1]}"
	until_so 20 mesh_on 2 cell consensus put kept yes
	mesh_on 2 cell -q init --server "${ip[2]}"
	servers_join 1 2
	servers_join 3 2
	until_so 30 servers_vote 3 3
	until_so 10 observes 3 1
	[ "$(mesh_on 3 cell consensus get kept)" = yes ]
}

@test "a server joins another mesh only after it has left, and init takes only an address of this machine" {
	servers_start 1
	mesh_up 2
	cell -q init --server "${ip[2]}"
	until_so 30 servers_vote 2 1
	run ! servers_join 2
	[[ $output == *"a server of another mesh"* ]]
	cell gateway leave
	servers_join 2
	cell consensus reset --force
	until_so 30 servers_vote 2 2
	run -2 cell init --server 203.0.113.1
	[[ $output == *"not an address of this machine"* ]]
	run -2 cell init --server 127.0.0.1:99999
}
