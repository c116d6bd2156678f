#!/usr/bin/env bats
# A node of a mesh is lost, and comes back from its backup.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

@test "with --same-node it is in the mesh at once, and joins consensus as a new member" {
	cd "$BATS_TEST_TMPDIR"
	mesh_start 3
	consensus_start 3
	mesh_on 1 cell -q consensus put color blue
	mesh_on 3 cell -q backup node.tar
	old=$(mesh_on 3 cell consensus status --json | jq -e .member)
	mesh_on 1 cell -q consensus put color red
	mesh_kill 3
	rm -r "${home[3]}/state"

	mesh_on 3 cell -q restore --same-node node.tar
	mesh_again 3
	mesh_wait 3
	mesh_on 1 cell -q consensus add "${name[3]}"
	until_so 30 mesh_on 3 cell consensus status
	[ "$(mesh_on 3 cell consensus status --json | jq -e .member)" != "$old" ]
	[ "$(mesh_on 3 cell consensus get --stale color)" = red ]
}
