#!/usr/bin/env bats
# A server that borrows another's engine and topics does so again after a restore.

load mesh

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() { mesh_stop; }

@test "a backup of the mesh passes over borrowed cells, and its restore keeps their marks" {
	local it
	servers_new 1 2 3
	mesh_on 3 cell -q disable stream
	for it in stream sqlite; do
		echo "${name[1]}" >"${home[3]}/state/.disabled/$it.borrowed"
	done
	mesh_on 1 cell -q backup --mesh mesh.tar
	servers_lose 1 2 3

	servers_new 4 5 6
	run -0 mesh_on 4 cell restore mesh.tar
	[[ $output == *"${name[6]} borrows sqlite from ${name[1]}"* ]]
	for it in stream sqlite; do
		run ! mesh_on 6 cell enable $it
		[[ $output == *"$it has this node's data on ${name[1]}"* ]]
	done
	mesh_on 5 cell -q run sqlite
}
