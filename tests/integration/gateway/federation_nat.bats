#!/usr/bin/env bats
# Two meshes whose nodes are behind NAT.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/nat"

setup() {
	cells=$(mktemp -d "${TMPDIR:-/tmp}/cell-cells.XXXXXX")
	chmod 755 "$cells"
	cp "$CELL_BUILD/cells/greeter/greeter" "$cells"
	printf '%s\n' '[cell]' 'name = tax' 'exec = greeter' '[serves]' 'remote = mesh:beta/*' >"$cells/tax.cell"
	nat_internet
}

teardown() {
	nat_stop
	rm -rf "$cells"
}

# restart I CONF-LINE: node I starts again with one more line in its node.conf
restart() {
	mesh_down "$1"
	echo "$2" >>"${home[$1]}/run/node.conf"
	mesh_again "$1"
}

@test "a mesh calls a node of another by that node's rendezvous" {
	nat_router 1 kept
	nat_router 2 kept
	nat_node 1
	nat_node 2 1
	nat_node 3 2
	restart 2 "cells = $cells:$CELL_BUILD/cells"
	restart 3 "resolver = nucleus"
	until_so 20 mesh_join 2
	mesh_on 2 cell -q gateway rendezvous add "${name[1]}"

	mesh_on 1 cell -q dht bootstrap --listen 10.77.0.1:7511
	until_so 20 mesh_on 3 cell -q dht bootstrap 10.77.0.1:7511 --listen 0.0.0.0:7511
	acme=$(mesh_on 1 cell mesh create)
	beta=$(mesh_on 3 cell mesh create)
	mesh_on 1 cell -q mesh accept "$beta" as beta
	mesh_on 3 cell -q mesh accept "$acme" as acme
	until_so 30 mesh_on 3 cell call tax@mesh:acme greet '{"name": "Ada"}'
}
