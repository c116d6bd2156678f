#!/usr/bin/env bats
# Nodes with a bad network between them: far, silent, parted, stopped, listened to.
# CELL_MESH_PARTED=30 parts them for so many seconds more.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

greet='{"name": "Ada"}'

# each_runs CELL I...: it runs on these nodes, and all know
each_runs() {
	local i cell=$1
	shift
	for i; do
		mesh_on "$i" cell -q run "$cell"
	done
}

@test "of instances 20, 80 and 5 ms away, the nearest is called" {
	conf[1]="passive = greeter"
	mesh_start_apart 4
	mesh_between 1 2 delay 10ms
	mesh_between 1 3 delay 40ms
	mesh_between 1 4 delay 2500us
	each_runs greeter 2 3 4
	# An idle link is measured every 5 s, and one slow answer says nothing.
	until_so 15 mesh_finds 1 greeter 4 2 3
	mesh_on 1 cell pinger --from-here --json -m greet -r 50 -d 1s greeter >"$dir/report"
	[ "$(jq .ok "$dir/report")" -eq 50 ]
	[ "$(jq .latency_ns.p50 "$dir/report")" -gt 5000000 ]
	greeted() { mesh_on "$1" cell call greeter stats | jq -r '.methods[] | select(.method | endswith("/Greet")) | .calls // "0"'; }
	[ "$(greeted 4) $(greeted 2) $(greeted 3)" = "50 0 0" ]
	[ "$(mesh_on 1 cell deploy greeter --near "${name[3]}" --json | jq -r '.instances[].node')" = "${name[3]}" ]
}

@test "a node that falls silent ends calls in flight within 4 s; parted, both sides go on" {
	conf[1]="passive = greeter"
	mesh_start_apart 3
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	mesh_begin 1 cell greeter -n 10000 -i 10ms Ada >"$dir/greetings" 2>"$dir/why"
	call=$begun
	until_so 5 grep -q Ada "$dir/greetings"
	before=${EPOCHREALTIME/./}
	mesh_around 3 cut
	status=0
	wait "$call" || status=$?
	[ "$status" -eq 4 ]
	[ $((${EPOCHREALTIME/./} - before)) -lt 4000000 ]
	until_so 10 mesh_sees 1 1 dead
	# Who loses most others at once calls them no more, and doubts itself.
	until_so 10 mesh_sees 3 2 dead
	[ "$(mesh_on 3 cell nucleus --json | jq .preserving)" = true ]
	[ "$(mesh_on 1 cell greeter Ada)" = "Hello, Ada!" ]
	[ "$(mesh_on 3 cell greeter Ada)" = "Hello, Ada!" ]
	sleep "${CELL_MESH_PARTED:-0}"
	# What changes on one side while they are parted is known on the other 5 s after.
	mesh_on 3 cell -q run pinger
	mesh_around 3 heal
	until_so 5 mesh_finds 1 pinger 3
	until_so 5 mesh_sees 3 3
	deaths() { grep -c "event=node_state node=${name[$2]} state=2" "${home[$1]}/state/log/nucleus.log"; }
	[ "$(deaths 1 3)" -eq 1 ]
	[ "$(deaths 1 2)" -eq 0 ]
}

@test "of two nodes without a link that a third one reaches, calls are refused at once" {
	conf[1]="passive = greeter"
	mesh_start_apart 3
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	mesh_between 1 3 cut
	unlinked() { [ "$(mesh_on 1 cell discover greeter --json | jq -r '.instances[] | .health + ": " + .reason')" = "suspect: no link to its node from here" ]; }
	until_so 10 unlinked
	mesh_sees 1 3
	# Once it has not answered, nobody waits for the next attempts, each of which takes 2.3 s.
	refused() {
		run -4 mesh_on 1 cell call -t 1s greeter greet "$greet"
		[[ "$output" = *"no link from here to node ${name[3]}: "* ]]
	}
	until_so 10 refused
	for _ in 1 2 3 4 5 6; do refused; done
	mesh_between 1 3 heal
	until_so 10 mesh_on 1 cell greeter Ada
}

@test "a new node takes the name of a removed one that is still being dialled" {
	mesh_start_apart 2
	mesh_up 3
	mesh_on 3 cell -q init --name "${name[2]}"
	mesh_down 3
	mesh_again 3
	until_so 30 mesh_on 3 cell gateway
	mesh_between 1 2 cut
	until_so 30 prints 0 mesh_on 1 sh -c 'cell gateway --json | jq ".links | length"'
	# This call starts a dial, unless one is under way. It fails after 2.3 s.
	run ! mesh_on 1 cell call -t 200ms "greeter@${name[2]}" greet "$greet"
	mesh_on 1 cell -q gateway trust remove "${name[2]}"
	mesh_join 3
	sleep 3
	mesh_on 3 cell -q run greeter
	is_passing() { [ "$(mesh_on 1 cell discover greeter --json | jq -r '.instances[].health')" = passing ]; }
	until_so 20 is_passing
}

@test "a node that is stopped for 2 s is not given up" {
	mesh_start_apart 3
	stopped=$(mesh_pids 2)
	# shellcheck disable=SC2086 # several
	kill -STOP $stopped
	sleep 2
	# shellcheck disable=SC2086
	kill -CONT $stopped
	until_so 5 mesh_sees 1 3
	[ "$(mesh_on 1 cell call "greeter@${name[2]}" greet "$greet" | jq -r .text)" = "Hello, Ada!" ]
	run -1 grep "event=node_state node=${name[2]} state=2" "${home[1]}/state/log/nucleus.log"
}

@test "when two of three nodes are silent, calls for what runs there are refused at once" {
	conf[1]="passive = greeter"
	mesh_start_apart 3
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	mesh_around 1 cut
	until_so 15 mesh_sees 1 2 dead
	# By who looks it up, so nobody waits for a link.
	run -4 mesh_on 1 cell greeter Ada
	[[ $output == *"greeter is on ${name[3]}, which does not answer"* ]]
	mesh_finds 1 greeter 3
	mesh_around 1 heal
	until_so 5 mesh_sees 1 3
	[ "$(mesh_on 1 cell greeter Ada)" = "Hello, Ada!" ]
}

@test "who listens reads nothing, and who has no key or an old handshake gets nowhere" {
	conf[1]="passive = greeter"
	mesh_start_apart 3
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	[ "$(mesh_on 1 cell greeter Swordfish)" = "Hello, Swordfish!" ]
	[ "$(cat "$wires"/*.pcap | wc -c)" -gt 10000 ]
	run -1 grep -l -e Swordfish -e greeter "$wires"/*.pcap

	log=${home[1]}/state/log/gateway.log
	address=$(mesh_on 1 cell gateway --json | jq -r '.addresses[0]')
	key=$(mesh_on 1 cell gateway --json | jq -r .key)
	mesh_up 4
	mesh_on 4 cell -q gateway trust add "${name[1]}" "$key" "$address"
	run -4 mesh_on 4 cell call "greeter@${name[1]}" greet "$greet"
	[[ $output == *"is not trusted there"* ]]
	until_so 2 grep -q event=stranger_refused "$log"

	invitation=$(mesh_on 1 cell -q gateway invite --valid 1ms)
	sleep 0.01
	# shellcheck disable=SC2086 # it is a command
	run ! mesh_on 4 $invitation
	mesh_sees 1 3

	[ "$(/usr/bin/python3 -S "$CELL_TOP/tests/lib/wire.py" again "$wires/1.pcap" "${ip[1]}:7411")" -ge 1 ]
	until_so 2 grep -q "event=handshake_refused.*replayed" "$log"
	[ "$(mesh_on 1 cell gateway --json | jq '.links | length')" -eq 2 ]
}

@test "bytes that mean nothing cost only who sends them" {
	mesh_start 2
	gateway=$(mesh_on 2 node_pids gateway)
	for _ in 1 2 3; do
		/usr/bin/python3 -S "$CELL_TOP/tests/lib/wire.py" flood "${ip[2]}:7411" 2 &
	done
	mesh_on 1 cell pinger --from-here --json -r 100 -d 2s "greeter@${name[2]}" >"$dir/report"
	[ "$(jq .ok "$dir/report")" -eq 200 ]
	mesh_sees 1 2
	[ "$(mesh_on 2 node_pids gateway)" = "$gateway" ]
}

@test "no call is lost with 1 % of the packets, and where UDP does not pass, TCP does" {
	mesh_start_apart 2
	mesh_between 1 2 loss 1%
	mesh_between 1 2 reorder 1%
	mesh_between 1 2 duplicate 1%
	mesh_on 1 cell pinger --from-here --json -r 1000 -d 2s "greeter@${name[2]}" >"$dir/report"
	[ "$(jq .ok "$dir/report")" -eq 2000 ]
	[ "$(cell chaos --tell "${proxy[1]}" status | jq .udp.in.lost)" -gt 0 ]
	# There may be two for a moment, if both have dialled.
	links() { mesh_on 1 cell gateway --json | jq -r '.links[].transport' | sort -u; }
	[ "$(links)" = quic ]
	mesh_between 1 2 cut udp
	# Whoever calls first learns that the link is dead.
	run -4 mesh_on 1 cell call "greeter@${name[2]}" greet "$greet"
	until_so 10 mesh_on 1 cell call "greeter@${name[2]}" greet "$greet"
	[ "$(links)" = tls ]
}
