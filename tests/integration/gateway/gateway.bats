#!/usr/bin/env bats
# Three nodes that look like one: who calls does not know where the greeter is.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	conf[1]="passive = greeter"
	mesh_start 3
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	until_so 2 mesh_finds 2 greeter 3
}
teardown() { mesh_stop; }

greet='{"name": "Ada"}'

# goes_on I METHOD: the greeter of node I answers a hundred more calls of it, which $load makes
goes_on() {
	answered() {
		mesh_on "$1" cell call greeter stats |
			jq -r "[.methods[] | select(.method | endswith(\"/$2\")) | .calls // \"0\" | tonumber] | add"
	}
	local until_n=$(($(answered "$@") + 100))
	until [ "$(answered "$@")" -ge "$until_n" ]; do kill -0 "$load"; sleep 0.02; done
}

# bats test_tags=languages
@test "a call finds the greeter on another node, which is found by name, too" {
	[ "$(mesh_on 1 cell greeter Ada)" = "Hello, Ada!" ]
	[ "$(mesh_on 2 cell call "greeter@${name[3]}" greet "$greet" | jq -r .text)" = "Hello, Ada!" ]
	# One is started here for who asks for it by name, once its owner has said so.
	run -4 mesh_on 2 cell call "greeter@${name[1]}" greet "$greet"
	mesh_on 2 cell -q deploy greeter --node "${name[1]}"
	[ "$(mesh_on 2 cell call "greeter@${name[1]}" greet "$greet" | jq -r .number)" = 1 ]
	run -3 mesh_on 2 cell call greeter@nowhere greet "$greet"
}

@test "a cell tells how long its calls to another node take" {
	mesh_on 1 cell -q pinger -r 100 -d 500ms greeter
	mesh_on 1 cell top --json -n 50ms pinger | json_says '
		.instances[0].transports[] | select(.transport == "gateway") |
		.node == $node and .calls >= 10 and .p50_ns > 1000' --arg node "${name[3]}"
	[[ "$(mesh_on 1 cell top -1 -n 50ms pinger)" == *" gateway "*" ${name[3]} "* ]]
}

@test "a gateway that is killed ends calls in flight within 1 s, and the same client goes on" {
	# Else node 2 takes over if the new gateway needs half a second, and keeps the client.
	mesh_on 2 cell -q disable greeter
	mesh_begin 1 cell pinger --from-here --once --json -m greet -r 100 -d 0 greeter >"$dir/report"
	load=$begun
	goes_on 3 Greet
	mesh_begin 1 cell greeter -n 1000 -i 10ms Ada >"$dir/greetings" 2>"$dir/why"
	call=$begun
	until_so 5 grep -q Ada "$dir/greetings"
	before=${EPOCHREALTIME/./}
	mesh_on 3 node_kill gateway
	status=0
	wait "$call" || status=$?
	[ "$status" -eq 4 ]
	[ $((${EPOCHREALTIME/./} - before)) -lt 1000000 ]
	grep -q 'cell greeter: ' "$dir/why"
	goes_on 3 Greet
	kill -INT "$load"
	wait "$load" || true
	[ "$(jq -r '.outcomes[].status' "$dir/report")" = UNAVAILABLE ]
	[ "$(jq .in_flight "$dir/report")" -eq 0 ]
}

@test "when the node of the greeter is gone, another one's is called, by the same client" {
	[ "$(mesh_on 1 cell greeter Ada)" = "Hello, Ada!" ]
	mesh_begin 1 cell pinger --from-here --once --json -r 100 -d 0 greeter >"$dir/report"
	load=$begun
	goes_on 3 Ping
	mesh_on 3 cell -q down
	until_so 5 mesh_finds 1 greeter 2
	goes_on 2 Ping
	kill -INT "$load"
	wait "$load" || true
	[ "$(mesh_on 1 cell greeter Ada)" = "Hello, Ada!" ]
}

@test "a killed process is known everywhere within 2 s" {
	instance() { mesh_on "$1" cell discover greeter --json | jq '.instances[].instance'; }
	old=$(instance 1)
	is_new() { [ "$(instance 1)" != "$old" ] && [ "$(instance 2)" != "$old" ]; }
	mesh_on 3 node_kill greeter
	until_so 2 is_new
}

@test "a cell that does not serve other nodes is not reached from there, and both sides say so" {
	printf '[cell]\nname = hermit\nexec = %s\n' "$CELL_BUILD/cells/greeter/greeter" >"${home[3]}/hermit.cell"
	mesh_on 3 cell -q run "${home[3]}/hermit.cell"
	[ "$(mesh_on 3 cell call hermit greet "$greet" | jq -r .text)" = "Hello, Ada!" ]
	run -5 mesh_on 1 cell call "hermit@${name[3]}" greet "$greet"
	[[ $output == *"hermit.cell does not serve programs of node ${name[1]}"* ]]
	until_so 2 grep -q "event=refused node=${name[3]} cell=hermit" "${home[1]}/state/log/gateway.log"
	until_so 2 grep -q "event=not_served node=${name[1]}.* cell=hermit" "${home[3]}/state/log/gateway.log"
}
