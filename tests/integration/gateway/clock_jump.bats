#!/usr/bin/env bats
# Most clocks of a mesh are set at once. They then agree, but stored times are wrong.
# shellcheck disable=SC2154 # the helpers set them

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/clock"

setup() { clock_start; }
teardown() { mesh_stop && clock_stop; }

says() { [[ $(cell health gateway 2>&1) == *"$1"* ]]; }

@test "a jump of the mesh's time stays in health until it is dismissed" {
	servers_start 3
	mesh_on 3 clock_set +8h
	until_so 60 says "the clock of ${name[3]} is 8h"
	mesh_on 3 clock_set +0
	for node in 1 2 3; do until_so 60 mesh_on $node cell health gateway; done

	for node in 1 2 3; do mesh_on $node clock_set -2h; done
	for node in 1 2 3; do until_so 60 mesh_on $node says "jumped 2h 0m back"; done
	kill "$(node_pids gateway)"
	until_so 60 says "on ${name[1]}: cell gateway dismiss clock-jump"
	cell gateway dismiss clock-jump
	until_so 60 cell health gateway
	run ! cell gateway dismiss clock-jump
}

@test "a lone server tells of a jump, also from a file of format 1" {
	servers_start 1
	clock_set +3h
	# The kernel tells only of a real change. This makes the gateway look.
	run cell health --mesh --redundancy
	until_so 60 says "jumped 3h 0m ahead"
	cp "$CELL_TOP/tests/formats/gateway-clock-jump-1" "${home[1]}/state/gateway/clock-jump"
	kill "$(node_pids gateway)"
	until_so 60 says "jumped 90s back"
}
