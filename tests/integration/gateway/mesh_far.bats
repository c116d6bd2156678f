#!/usr/bin/env bats
# The greeter misbehaves on another node: how one looks there, and who may.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	conf[1]="passive = greeter"
	conf[2]="observers = *"
	conf[3]="observers = node1-$$"
	mesh_start 3
	there=greeter@node3-$$
	mesh_on 3 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 3
	until_so 2 mesh_finds 2 greeter 3
}
teardown() { mesh_stop; }

greet='{"name": "Ada"}'

# said N: what the spy or follower of that file has printed has N lines
said() { [ "$(wc -l <"$dir/said")" -ge "$1" ]; }

# says_line VERB...: node 2 is refused, and told which line lets it look
says_line() {
	run -5 mesh_on 2 cell "$@"
	[[ $output == *"${name[3]} does not show ${name[2]} what its cells "*"; add \"observers = ${name[2]}\" to its node.conf" ]]
}

@test "logs of another node are read and followed, also over a lost link, by who is let look" {
	run mesh_on 1 cell logs greeter
	[[ $output == *"for another node: cell logs $there"* ]]
	mesh_on 1 cell logs "$there" --json | json_says '.cell == "greeter" and (.text | contains("event=ready"))'
	[ "$(mesh_on 1 cell logs "@${name[3]}" -n 0 --json | jq -r .cell | sort -u | head -1)" = gateway ]
	mesh_begin 1 cell logs -f -n 0 -g event=ready "$there" >"$dir/said" 2>"$dir/why"
	follow=$begun
	until_so 5 said 1
	mesh_on 3 node_kill gateway
	until_so 5 grep -q "trying again" "$dir/why"
	mesh_on 3 cell -q run --new greeter
	until_so 5 said 2
	kill "$follow"
	[ "$(sort -u "$dir/said" | wc -l)" -eq 2 ]
	says_line logs "$there"
	# Levels as well: more is said, and to whom is the same question.
	says_line logs "$there" --set debug
	mesh_on 1 cell -q logs "$there" --set debug
	mesh_on 1 cell call "$there" greet "$greet"
	debugged() { mesh_on 1 cell logs "$there" -n 0 | grep -q ' debug '; }
	until_so 5 debugged
}

@test "what all nodes log is read as one" {
	mesh_begin 1 cell logs --mesh -f -n 0 -g event=ready greeter >"$dir/said"
	follow=$begun
	until_so 5 said 1
	mesh_on 2 cell -q run greeter
	until_so 5 said 2
	kill "$follow"
	[ "$(awk '{ print $4 }' "$dir/said" | paste -sd' ')" = "${name[3]} ${name[2]}" ]
	mesh_on 1 cell logs --mesh -n 0 --json | jq .at_ns | sort -nc
	run -0 mesh_on 2 cell logs --mesh -n 1 greeter
	[[ $output == *"${name[3]}: ${name[3]} does not show ${name[2]} what its cells log"* ]]
	[[ $output == *"${name[2]} greeter/"*"event=ready"* ]]
}

@test "calls of another node's cell are watched by who is let look, also if he may not make them" {
	printf '[cell]\nname = hermit\nexec = %s\n' "$CELL_BUILD/cells/greeter/greeter" >"${home[3]}/hermit.cell"
	mesh_on 3 cell -q run "${home[3]}/hermit.cell"
	for cell in greeter hermit; do
		mesh_begin 1 cell spy -n 1 --json "$cell@${name[3]}" >"$dir/said"
		spy=$begun
		is_watched() { mesh_on 3 cell call "$cell" greet "$greet" && said 1; }
		until_so 5 is_watched
		wait "$spy"
		json_says '.reply.text == "Hello, Ada!" and .request.name == "Ada"' <"$dir/said"
	done
	run -5 mesh_on 1 cell call "hermit@${name[3]}" greet "$greet"
	[[ $output == *"hermit.cell does not serve programs of node ${name[1]}; add \"remote = ${name[1]}/*\" under [serves]" ]]
	says_line spy "$there"
}

@test "what runs on other nodes is listed, by all members" {
	pid=$(mesh_on 3 node_pids greeter)
	mesh_on 2 cell ps "$there" --json | json_says '.instances[0] | .pid == $pid and .node == $node' \
		--argjson pid "$pid" --arg node "${name[3]}"
	[ "$(mesh_on 2 cell ps --mesh greeter --json | jq '.instances[].pid')" = "$pid" ]
	[ "$(mesh_on 2 cell ps --mesh | awk '{ print $1 }' | uniq | paste -sd' ')" = "NODE ${name[2]} ${name[1]} ${name[3]}" ]
	mesh_on 2 script -qec "stty cols 60; cell --color never topology" /dev/null </dev/null >"$dir/shown"
	sed -i 's/\r$//' "$dir/shown"
	[ "$(grep -c ' alive ' "$dir/shown")" -eq 3 ]
	! LC_ALL=C.UTF-8 grep -E '^.{61}' "$dir/shown" || return 1
	[ "$(mesh_on 2 cell ps --mesh greter 2>&1)" = "cell ps: greter runs on no node that answers" ]
	mesh_on 2 cell health "$there"
	for verb in health retire; do
		run mesh_on 1 cell "$verb" greeter
		[[ $status -ne 0 && $output == *"greeter runs on another node: cell $verb $there" ]]
	done
	mesh_on 2 cell top --json -n 50ms "$there" | json_says '.instances[0].cell == "greeter"'
	[ "$(mesh_on 2 cell --complete logs greeter@ | cut -f1)" = "$there" ]
	source "$CELL_TOP/core/commands/cell/cli/completion.bash"
	COMP_LINE="cell logs greeter@no" COMP_WORDS=(cell logs greeter @no) COMP_CWORD=3 COMP_WORDBREAKS=' @'
	mesh_on 2 _cell
	[ "${COMPREPLY[*]}" = "@${name[3]}" ]
	[ "$(mesh_on 2 cell --complete logs @ | wc -l)" -eq 3 ]
	mesh_on 2 cell -q deploy "greeter@${name[1]}"
	until_so 2 mesh_finds 3 greeter 3 1
	mesh_on 2 cell -q retire "greeter@${name[1]}"
	until_so 2 mesh_finds 3 greeter 3
}

@test "a node that is not there is said to be so by all who were asked to look, at once" {
	for verb in logs ps "top --once" health spy describe "call -t 5s" deploy retire; do
		run mesh_on 1 cell $verb "greeter@x${name[3]}" greet
		[ "$verb" = "call -t 5s" ] || [ "$verb" = describe ] || run mesh_on 1 cell $verb "greeter@x${name[3]}"
		[ "$status" -eq 3 ]
		[[ $output == *"the mesh has no node 'x${name[3]}' (did you mean '${name[3]}'?)"* ]]
	done
	run mesh_on 1 cell ps "greter@${name[3]}"
	[[ $output == *"greter does not run on ${name[3]} (did you mean 'greeter'?)" ]]
	stuck=$(mesh_on 3 node_pids nucleus)
	kill -STOP "$stuck"
	run timeout 15 cell --rundir "${home[1]}/run" ps --mesh greeter
	[[ $status -eq 0 && $output == *"${name[3]}: no answer from ${name[3]} in time"* ]]
	kill -CONT "$stuck"
	mesh_on 3 cell -q down
	for verb in logs ps "top --once" health spy "call -t 5s"; do
		run timeout 5 cell --rundir "${home[1]}/run" $verb "$there" greet
		[ "$verb" = "call -t 5s" ] || run timeout 5 cell --rundir "${home[1]}/run" $verb "$there"
		[ "$status" -eq 4 ]
		[[ $output == *"node ${name[3]}"[:\ ]* ]]
	done
	run -4 mesh_on 1 cell retire "$there"
	[[ $output == *"${name[3]} does not answer" ]]
}
