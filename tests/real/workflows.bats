#!/usr/bin/env bats
# What takes longer than a lease or a call's default deadline. `make check-workflows` runs this.
# shellcheck disable=SC2154 # the helpers set them

load ../integration/jobs/shop
load "$CELL_TOP/tests/lib/replicas"

setup_file() {
	node_start
	SHOP_EDIT='s/db::table/&(replicate = "raft")/' shop_build raft
	node_stop
}
teardown_file() { node_stop; }
teardown() { replicas_stop; }

is_past() { [ "$EPOCHSECONDS" -gt "$1" ]; }

@test "a long task keeps its lease, and another node takes over when its node is lost" {
	replicas_start 1 3
	dir=${home[3]} mesh_on 3 shop_run raft
	mesh_on 3 start mail 1 hold
	until_so 60 prints mail mesh_on 3 diary 1
	dir=${home[2]} mesh_on 2 shop_run raft
	until_so 60 is_past $((EPOCHSECONDS + 40))
	[ "$(mesh_on 2 field mail 1 '"\(.state) \(.attempts)"')" = "running 1" ]
	mesh_kill 3
	until_so 120 prints "mail mail" mesh_on 2 diary 1
	mesh_on 2 switch open
	mesh_on 2 reaches mail 1 'done'
}
