#!/usr/bin/env bats
# Health names the engines that it cannot ask.
# shellcheck disable=SC2154 # the helpers set $name

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

teardown() { mesh_stop; }

has_note() { [[ $(cell health "$@" 2>&1) == *sqlite*" does not run, so its tables are not checked"* ]]; }

@test "each form of health notes a stopped engine that has state" {
	servers_start 2
	mesh_on 2 cell run sqlite
	run ! has_note --mesh
	[[ $(cell health "@${name[2]}" 2>&1) != *"tables are not checked"* ]]
	mesh_on 2 cell disable sqlite
	for where in --mesh "@${name[2]}"; do
		until_so 30 has_note "$where"
		cell health --json "$where" | jq -r '.unchecked[]' | grep "^sqlite@${name[2]} does not run"
	done
	mesh_on 2 cell health --json | jq -r '.unchecked[]' | grep '^sqlite does not run'
	cell health --json --mesh nucleus | jq -e '.unchecked == []'
}
