#!/usr/bin/env bats
# Just after the leader's end, a follower does not know who else answers.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() {
	local leader i
	servers_start 3
	leader=$(cell consensus members --json | jq -r '.members[] | select(.leads).node')
	for i in 1 2 3; do
		if [ "${name[i]}" = "$leader" ]; then lost=$i; else left+=("$i"); fi
	done
	mesh_kill "$lost"
	servers_at "${left[0]}"
}
teardown() { mesh_stop; }

@test "a leader that has just ended may be removed" {
	run -0 cell gateway trust remove "${name[lost]}"
	[[ $output == *'the servers take its vote away'* ]]
}

@test "one of the other two may not" {
	run -1 cell gateway trust remove "${name[left[1]]}"
	[[ $output == *"1 of 3 consensus members"*"cell consensus remove ${name[lost]}" ]]
}
