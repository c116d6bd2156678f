#!/usr/bin/env bats
# Nodes with interfaces of their own, as on several machines.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

# hail I J: node I calls the greeter of node J
hail() {
	[ "$(mesh_on "$1" cell call "greeter@${name[$2]}" greet '{"name": "Ada"}' | jq -r .text)" = "Hello, Ada!" ]
}

@test "a cable that is pulled ends calls in flight within 4 s, and is not missed once it is back" {
	mesh_start_wired 3
	[ "$(mesh_on 1 cell gateway --json | jq -r '.addresses[]')" = 10.77.0.1:7411 ]
	mesh_begin 1 cell call "greeter@${name[3]}" greet-many '{"name": "Ada", "count": 10000, "interval_ms": 10}' \
		>"$dir/greetings" 2>"$dir/why"
	call=$begun
	until_so 5 grep -q Ada "$dir/greetings"
	before=${EPOCHREALTIME/./}
	mesh_unplug 3
	status=0
	wait "$call" || status=$?
	[ "$status" -eq 4 ]
	[ $((${EPOCHREALTIME/./} - before)) -lt 4000000 ]
	mesh_plug 3
	until_so 5 mesh_on 1 cell greeter Ada
	until_so 5 mesh_sees 1 3
	# Node 2 may have told of it before there is a link again.
	until_so 5 hail 1 3
}

@test "a node listens at more or fewer addresses without giving up its port" {
	mesh_start_wired 2
	for address in 127.0.0.1 10.77.0.1 0.0.0.0; do
		run -0 mesh_on 1 cell gateway listen "$address:7411"
		[[ $output != *"listens there"* ]]
	done
	until_so 5 hail 2 1
	until_so 5 hail 1 2
	# Of an address that this machine has not, nothing comes but the error.
	run -4 mesh_on 1 cell gateway listen 10.77.0.99:7411
	[ "$(mesh_on 1 cell gateway --json | jq -r '.addresses[]')" = 10.77.0.1:7411 ]
}

@test "nodes at one switch hear of each other, if they want to be found" {
	mesh_switch
	mesh_up 1
	mesh_up 2
	mesh_on 1 cell -q gateway listen 0.0.0.0:7411 --discoverable
	finds() { [ "$(mesh_on 2 cell gateway discover --json | jq -r '.[].addresses[0]')" = "$1" ]; }
	until_so 5 finds 10.77.0.1:7411
	mesh_join 2
	mesh_wait 2
}

@test "an address that comes after its node is waited for, and said to be missing" {
	mesh_switch
	mesh_wire 1
	ip -n "$switch-1" addr flush dev eth0
	CELL_GATEWAY_LISTEN=${ip[1]}:7411 NODE_IN=${wired[1]} node_start "gateway = gateway"
	home[1]=$dir cores[1]=$core
	complains() { cell health gateway | grep -q "${ip[1]}:7411: this machine does not have that address"; }
	until_so 5 complains
	cell gateway | grep -q "^listens *not yet: ${ip[1]}:7411"
	ip -n "$switch-1" addr add "${ip[1]}/24" dev eth0
	until_so 5 cell health gateway
	[ "$(cell gateway --json | jq -r '.addresses[] + .not_listening')" = "${ip[1]}:7411" ]
}

# Of virtual machines the first interface has one address everywhere: each reaches itself there.
@test "an invitation carries all addresses, and each is tried" {
	mesh_switch
	for i in 1 2; do
		mesh_up "$i"
		ip -n "$switch-$i" addr flush dev eth0
		for address in 10.0.2.15 "${ip[i]}"; do
			ip -n "$switch-$i" addr add "$address/24" dev eth0
		done
	done
	invited() { mesh_on 1 cell gateway invite -q | grep -E "^cell join 10.0.2.15:7411 [^ ]+ ${ip[1]}:7411\$"; }
	until_so 10 invited
	mesh_join 2
	mesh_wait 2
	# None leads there: it says so.
	run -4 mesh_on 2 cell join 10.0.2.15:7411 "$(mesh_on 1 cell gateway invite --json | jq -r .token)" 127.0.0.1:1
	[[ "$output" = *"none of the 2 addresses works: "* ]]
}
