#!/usr/bin/env bats
# A member starts from an older copy of its state directory, and the others tell it so.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { servers_start 3; }
teardown() { mesh_stop; }

is_older() { [[ $(mesh_on 3 cell health) == *'state directory is older'* ]]; }
own_mark() { awk '$1 == "run" { mark = $3 } END { print mark }' "${home[3]}/state/gateway/history"; }
# remembers I: node I has stored a mark of the third node's present run
remembers() {
	local first seen
	first=$(awk '$1 == "run" { mark = $2 } END { print mark }' "${home[3]}/state/gateway/history")
	seen=$(awk -v key="$(mesh_on 3 cell gateway --json | jq -r .key)" '$2 == key { print $3 }' \
		"${home[$1]}/state/gateway/history")
	((${seen:-0} >= ${first:-1} && ${first:-0} > ${stopped_at:-0}))
}
# The third node starts, and both others accept its state.
starts_well() {
	mesh_again 3
	until_so 40 remembers 1
	until_so 40 remembers 2
	mesh_on 3 cell health gateway
}

snapshot_take() {
	local pids
	pids=$(mesh_freeze 3)
	cp -a "${home[3]}/state" "${home[3]}/snapshot"
	# shellcheck disable=SC2086 # several
	kill -CONT $pids
}
snapshot_use() {
	rm -r "${home[3]}/state"
	cp -a "${home[3]}/snapshot" "${home[3]}/state"
}

@test "a snapshot of a running member fails its health, until the owner accepts it" {
	snapshot_take
	mesh_on 3 cell -q secret set motto <<<tea
	mesh_down 3
	mesh_down 2
	mesh_down 1
	snapshot_use
	mesh_again 1
	mesh_again 3
	until_so 20 is_older
	mesh_on 1 cell health gateway

	mesh_down 1
	mesh_down 3
	mesh_again 3
	until_so 20 is_older
	advice=$(mesh_on 3 cell health | grep -o 'cell gateway dismiss [a-z-]*')
	mesh_on 3 sh -c "$advice"
	mesh_down 3
	stopped_at=$(own_mark)
	# The second node has missed all that.
	mesh_again 1
	mesh_again 2
	starts_well

	mesh_down 3
	snapshot_use
	mesh_again 3
	until_so 20 is_older
}

@test "a crash is no older state, but a snapshot from before a crash is" {
	mesh_kill 3
	stopped_at=$(own_mark)
	cp -a "${home[3]}/state" "${home[3]}/snapshot"
	starts_well
	mesh_kill 1 2 3
	snapshot_use
	mesh_again 2
	mesh_again 3
	until_so 20 is_older
}

@test "a member that is restored as the same node is no older state" {
	mesh_on 3 cell -q backup "$BATS_TEST_TMPDIR/node.tar"
	mesh_down 3
	stopped_at=$(own_mark)
	rm -r "${home[3]}/state"
	mesh_on 3 cell -q restore --same-node "$BATS_TEST_TMPDIR/node.tar"
	starts_well
}
