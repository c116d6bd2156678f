#!/usr/bin/env bats
# Deployments spread to new nodes, also after the key that signed them has ended.
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir radio
	cp "$CELL_BUILD/cells/greeter/greeter" radio/radio
	printf '[cell]\nexec = radio\n[sandbox]\nstate = no\n' >radio/radio.cell
}

teardown() { mesh_stop; }

runs_at() { mesh_on "$1" cell ps --json | jq -e '.. | select(.cell? == "radio" and .state == "ready")'; }
is_refused() { [[ $(cell rollout status radio) == *'the release is not verified'* ]]; }

@test "a new server runs the release of a lost one, after the keys were rotated" {
	servers_new 1 2
	cell -q deploy ./radio --instances 2
	until_so 30 runs_at 2
	until_so 30 mesh_on 1 cell -q gateway rotate-key
	until_so 30 mesh_on 2 cell -q gateway rotate-key
	mesh_kill 1
	servers_at 2
	until_so 30 cell -q recover --yes
	mesh_up 3
	servers_join 3 2
	until_so 60 cell -q scale radio 3
	until_so 30 runs_at 3
}

@test "a deploy signs an unchanged cell again, if a node refuses its ended key" {
	servers_new 1
	cell -q deploy ./radio
	cell -q gateway rotate-key
	mesh_up 2
	printf '[node]\ndeployers = %s\n' "${name[1]}" >>"$CELL_RUNDIR/node.conf"
	mesh_join 2
	mesh_wait 2
	servers_at 1
	until_so 60 cell -q scale radio 2
	until_so 30 is_refused
	run ! runs_at 2
	cell -q deploy ./radio --instances 2
	until_so 30 runs_at 2
	run -0 cell deploy ./radio --instances 2
	[[ $output == *'revision 2'* ]]
}
