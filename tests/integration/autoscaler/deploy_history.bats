#!/usr/bin/env bats
# An undo needs the files of an earlier version: cell-rollout(1).

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	export MANIFEST='[deploy]\nwait = 10ms'
	cd "$BATS_TEST_TMPDIR" || return
	servers_start 1
}
teardown() { mesh_stop; }

bundles_on() { mesh_on "$1" cell registry bundles --json | jq -r '.bundles[].hash' | sort; }

@test "new servers can undo a release that they never ran, with a cell that it has dropped" {
	local i
	mkdir front
	cp "$CELL_BUILD/cells/greeter/greeter" front/front
	printf '[cell]\nexec = front\n%b\n' "$MANIFEST" >front/front.cell
	printf '[app]\ncells = shop front\n' >store.app
	shop_version one
	cell deploy store.app
	printf '[app]\ncells = shop\n' >store.app
	shop_version two
	cell deploy store.app
	[ "$(bundles_on 1 | wc -l)" = 3 ]
	for i in 2 3; do
		mesh_up $i
		servers_join $i
		until_so 30 prints "$(bundles_on 1)" bundles_on $i
	done
	until_so 30 servers_vote 2 3
	mesh_kill 1
	servers_remove 1 2 3
	servers_at 2
	until_so 60 shop_has 1
	cell rollout undo store --grant
	until_so 10 prints one shop_label
	[ "$(cell rollout status front --json | jq .ready)" = 1 ]
}

@test "versions that fail do not push out the one to go back to" {
	local label
	for label in one two; do
		shop_version $label
		cell deploy "$shop"
	done
	for label in a b c d e; do
		shop_version $label FAULT=start
		run -8 cell deploy "$shop"
	done
	cell rollout undo shop
	[ "$(shop_label)" = one ]
}

@test "an undo to a version whose files are deleted says what to do" {
	local label
	for label in 1 2 3 4 5 6 7; do
		shop_version $label
		cell deploy "$shop"
	done
	run -4 cell rollout undo shop --to 1
	[[ $output == *'or deploy it again'* ]]
	cell rollout undo shop --to 3
	[ "$(shop_label)" = 3 ]
}

@test "health tells when no server has the version to go back to" {
	local first
	misses_version() { [[ $(cell health --mesh --redundancy 2>&1) == *'for an undo of shop'* ]]; }
	shop_version one
	cell deploy "$shop"
	first=$(bundles_on 1)
	shop_version two
	cell deploy "$shop"
	run ! misses_version
	rm -r "${home[1]}/state/registry/bundles/${first#sha256:}"
	misses_version
	shop_version three
	cell deploy "$shop"
	run ! misses_version
}
