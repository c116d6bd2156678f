#!/usr/bin/env bats
# What nodes that are 20, 80 and 5 ms apart think of their distances.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

# tells I J LOW HIGH: node I expects so many ms to node J
tells() {
	mesh_on "$1" cell vivaldi --json | json_says \
		'.nodes[] | select(.node == $node) | .rtt_us >= $low * 1000 and .rtt_us <= $high * 1000' \
		--arg node "${name[$2]}" --argjson low "$3" --argjson high "$4"
}

# orders I J...: node I has all nodes in this order, the nearest first
orders() {
	local i=$1 j want=
	shift
	for j; do want="$want${name[j]} "; done
	[ "$(mesh_on "$i" cell vivaldi route "${name[@]}" --json | jq -r '.nodes[].node' | tr '\n' ' ')" = "$want" ]
}

@test "round trips are told, and the nearest node comes first" {
	mesh_start_apart 3
	mesh_between 1 2 delay 10ms
	mesh_between 1 3 delay 40ms
	mesh_between 2 3 delay 2500us
	until_so 15 tells 1 2 18 30
	until_so 15 tells 1 3 72 100
	until_so 15 tells 3 2 4.5 15
	until_so 15 orders 1 1 2 3
	until_so 15 orders 3 3 2 1
}
