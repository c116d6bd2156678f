#!/usr/bin/env bats
# Calls follow the instances of a deployed cell to another node.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/placer"

teardown() {
	callers_end || true
	mesh_stop
}

logs() { cat "${home[@]/%//log}" && mesh_on 1 cell logs -n 0 gateway && mesh_on 2 cell logs -n 0 gateway; }

@test "clients move through the gateway, also from a node whose instances are gone" {
	mesh_up 2 "$(placer_conf)" "[quota node]" "connections = 40"
	tally 1 "[serves]" "remote = */*"
	deploy '"shed_ms": 5' 1
	far=$(spawn 1)
	mesh_up 1 "$(placer_conf)" "[quota owner]" "connections = 40"
	mesh_join 2
	tally 1
	deploy '"shed_ms": 5' 1
	near=$(spawn 1)
	until_so 20 cell call "hello@${name[2]}" cell.ops.v1.Ops/Ping
	pids=("${cores[@]}" "$(node_pids gateway)" "$(mesh_on 2 node_pids gateway)")
	before=$(descriptors "${pids[@]}")
	logged=$(logs | grep -c 'level=warn') || true

	prefer "${name[2]}/$far"
	tally_callers
	until_so 60 was_asked 200
	[ ! -s "${home[1]}/state/hello/marks" ]

	# Three answers of four are good, so that no call is sent to the wrong node eight times.
	prefer "${name[2]}/$far" "${name[1]}/"{"$near","$near","$near"}
	mesh_on 2 cell -q retire hello
	until_so 60 was_asked $(($(asked) + 40))
	mesh_on 2 deploy '"ended": true'
	until_so 60 was_asked $(($(asked) + 40))
	callers_end
	[ "$(cat "${home[@]/%//state/hello/marks}" | wc -c)" -eq "$answered" ]
	[ "$(logs | grep -c 'level=warn')" -eq "$logged" ]
	until_so 10 have_at_most "$before" "${pids[@]}"
}
