#!/usr/bin/env bats
# What `cell health --mesh --redundancy` says of a backup that lacks data, or is lost.

load mesh

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	servers_new 1
}
teardown() { mesh_stop; }

check_says() {
	[[ $(cell health --mesh --redundancy --json | jq -c '.checks[] | select(.check == "backup")') == *"$1"* ]]
}

@test "a backup without the tables warns, and does not count" {
	cell -q run celldb
	run -0 cell -q backup --mesh --without celldb mesh.tar
	[[ $output == *"warning: "*celldb*"does not count"* ]]
	cell -q backup --without celldb node.tar
	check_says 'no backup'
	cell -q backup --mesh whole.tar
	until_so 30 check_says passing
}

@test "the remedy for a lost backup of the mesh says --mesh" {
	cell -q backup --mesh whole.tar
	rm whole.tar
	until_so 30 check_says 'no longer at'
	check_says 'cell backup --mesh'
}
