#!/usr/bin/env bats
# A new machine takes the name of a lost server.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { servers_start 3; }
teardown() {
	[ -z "${begun:-}" ] || kill -CONT "$begun" 2>/dev/null || true
	mesh_stop
}

has_refused() { [[ $(mesh_on 2 cell logs gateway) == *'event=refused'*'has another node'* ]]; }

@test "a join waits a moment for a removal that has not reached its inviter" {
	mesh_kill 1
	rm -r "${home[1]}"
	servers_remove 1 2
	mesh_up 1
	line=$(mesh_on 2 cell -q gateway invite --server)
	mesh_begin 1 sh -c "${line/cell join/exec cell join}"
	until_so 30 has_refused
	kill -STOP "$begun"
	servers_remove 1 3
	until_so 30 servers_are 2 2
	kill -CONT "$begun"
	mesh_await "$begun"
	until_so 60 servers_vote 1 3
}
