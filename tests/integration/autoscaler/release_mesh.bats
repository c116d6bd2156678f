#!/usr/bin/env bats
# Every node matches a release: also one that the program has left, or that was away.

load release/shop
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"

setup_file() { versions_build -DSTATELESS; }
setup() {
	skip_if_sanitized
	shop_mesh
}
teardown() { mesh_stop; }

returns() {
	mesh_again "$1"
	shop_at 1
}
everywhere() { mesh_on 1 "$@" && mesh_on 2 "$@" && mesh_on 3 "$@"; }

@test "nodes without an instance serve, deliver and follow, until the deployment ends" {
	deploy second --node "${name[2]}"
	deploy first --node "${name[1]}"
	everywhere has_first
	url=$(mesh_on 3 cell http address)
	[ "$(http_code /first)" = 200 ]
	mesh_on 3 cell stream publish orders '{"id": 1}'
	until_so 60 prints 1 seen billed

	mesh_down 3
	deploy second
	returns 3
	until_so 60 everywhere has_second

	mesh_down 3
	cell forget shop
	returns 3
	until_so 60 everywhere has_nothing
	until_so 60 cell health --mesh
}

@test "only a cell that other nodes may call gets there, as one of an application does" {
	cp -r "$BATS_FILE_TMPDIR/first/shop" "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR"
	sed -i '/^remote/d' shop/shop.cell
	cell deploy ./shop --node "${name[1]}"
	has_first
	[ "$(mesh_on 3 routes)" = "" ]
	cell forget shop

	printf '[app]\ncells = shop\n' >store.app
	cell deploy store.app
	everywhere has_first
}

@test "a node with an old release does not trim a replicated topic by it" {
	deploy second --node "${name[1]}"
	cell stream replicate orders
	sed -i '/^deployers/d' "${home[3]}/run/node.conf"
	deploy first
	until_so 60 prints withdrawn mesh_on 3 group .state
	cell stream publish orders '{"id": 1}'
	until_so 60 eval 'mesh_on 3 cell logs stream | grep -q retention_waits'
	[ "$(topic .messages)" = 1 ]

	deploy second
	until_so 60 prints 0 topic .messages
}

@test "a cell that has lost what it knew gets it again when it starts" {
	deploy first --node "${name[1]}"
	mesh_on 3 cell -q retire jobs
	find "${home[3]}/state" -name shop.jobs -print -delete | grep -q .
	mesh_on 3 cell -q run jobs
	until_so 60 mesh_on 3 has_first
}
