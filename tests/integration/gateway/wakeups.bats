#!/usr/bin/env bats
# How often a call to another node wakes a gateway. CELL_WAKE fixes whether it polls, so the
# count does not depend on the machine's speed. busy_poll_test.c has the usual choice.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/wakeups"

teardown() { mesh_stop; }

@test "a gateway sleeps twice a call, and not at all while it polls" {
	CELL_GATEWAY_TRANSPORT=tls CELL_WAKE=sleep mesh_up 1
	mesh_up 2
	mkdir "${home[2]}/run/gateway.cell.d"
	printf '[sandbox]\nenv = CELL_WAKE=spin\n' >"${home[2]}/run/gateway.cell.d/wake.conf"
	mesh_down 2
	CELL_GATEWAY_TRANSPORT=tls mesh_again 2
	mesh_join 2
	mesh_wait 2
	mesh_on 2 cell run greeter
	near=$(mesh_on 1 node_pids gateway) far=$(mesh_on 2 node_pids gateway)

	count=$(mesh_on 1 sleeps_per_100_calls "$near" "greeter@${name[2]}")
	[ "$count" -gt 0 ]
	[ "$count" -le 250 ]
	[ "$(mesh_on 1 sleeps_per_100_calls "$far" "greeter@${name[2]}")" -le 25 ]
	until_so 30 is_asleep "$far"
}
