#!/usr/bin/env bats
# Two machines at a switch, strangers to each other, one of which says where it is.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	mesh_start_wired 1
	mesh_up 2
}
teardown() { mesh_stop; }

# hears ADDRESS: node 2 has heard that the first one is there
hears() {
	mesh_on 2 cell gateway discover --json |
		json_says '.[] | select(.node == $node and .addresses[0] == $at)' \
			--arg node "${name[1]}" --arg at "$1"
}

@test "a machine that gets another address says so" {
	run ! hears "${ip[1]}:7411"
	mesh_on 1 cell -q gateway listen 0.0.0.0:7411 --discoverable
	until_so 5 hears "${ip[1]}:7411"
	ip -n "$switch-1" addr del "${ip[1]}/24" dev eth0
	ip -n "$switch-1" addr add 10.77.0.77/24 dev eth0
	until_so 5 hears 10.77.0.77:7411
}

@test "machines hear each other by IPv6 alone" {
	for i in 1 2; do
		ip -n "$switch-$i" addr del "${ip[i]}/24" dev eth0
		ip -n "$switch-$i" addr add "fd00::$i/64" dev eth0 nodad
	done
	mesh_on 1 cell -q gateway listen '[::]:7412' --discoverable
	mesh_on 2 cell -q gateway listen '[::]:7412'
	until_so 10 hears '[fd00::1]:7412'
}
