#!/usr/bin/env bats
# A buyer's mesh comes back on new servers.
# shellcheck disable=SC2154 # mesh.bash sets them

bats_require_minimum_version 1.5.0

load stall
load "$CELL_TOP/tests/integration/backup/mesh"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	markets_start 2
	mesh_on 1 cell -q init --server "${ip[1]}"
	until_so 60 servers_vote 1 1
	stall_open 2 5
	until_so 60 buys 1
	mesh_on 1 cell -q backup --mesh mesh.tar
	servers_new 3 4
}
teardown() { mesh_stop; }

trades_again() {
	[ "$(mesh_on 3 cell mesh key)" = "${keys[1]}" ]
	until_so 60 buys 4
	until_so 60 prints agrees market_line 3 2 .check
}

@test "--same-mesh brings back the key, the accepted meshes and the DHT" {
	servers_lose 1
	mesh_on 3 cell restore --same-mesh mesh.tar
	trades_again
}

@test "a drill does not act as the mesh, until it gets the key" {
	run -0 mesh_on 3 cell restore mesh.tar
	[[ $output == *'cell restore --mesh-key mesh.tar'* ]]
	run -3 mesh_on 3 cell mesh key
	[ -z "$(mesh_on 3 cell dht stats --json | jq -r '.address // ""')" ]
	servers_lose 1
	mesh_on 3 cell restore --mesh-key mesh.tar
	mesh_on 3 cell restore --mesh-key mesh.tar
	trades_again
}
