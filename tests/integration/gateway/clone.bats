#!/usr/bin/env bats
# Two machines with one key.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

links_of() { mesh_on "$1" cell gateway --json | jq -r '[.links[].address | split(":")[0]] | unique | join(" ")'; }
is_linked() { [ "$(links_of "$1")" = "$2" ]; }
is_refused() { [[ $(mesh_on "$1" cell health gateway) == *"${name[1]} refuses this node as a clone"* ]]; }
has_logged() { mesh_on "$1" cell logs gateway | grep -q "$2"; }

@test "a node that has moved is let in, and a clone is refused" {
	mesh_start 2
	# Node 3 is a machine for the files of node 2.
	mesh_up 3
	mesh_down 3
	mesh_kill 2
	rm -r "${home[3]}/state"
	cp -a "${home[2]}/state" "${home[3]}"
	cp "${home[2]}/run/node.conf" "${home[3]}/run"
	mesh_again 3
	until_so 20 is_linked 1 "${ip[3]}"
	mesh_on 3 cell health gateway
	run ! has_logged 1 clone_refused

	mesh_again 2
	until_so 20 is_refused 2
	until_so 10 has_logged 1 "clone_refused node=${name[2]} address=${ip[2]}:.* first=${ip[3]}:"
	until_so 10 is_linked 1 "${ip[3]}"
	mesh_on 3 cell health gateway
}
