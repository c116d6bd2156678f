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
linked() { cell gateway --json | jq -r ".links[].address"; }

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
	until_so 60 says "jumped 3h 0m ahead"
	cp "$CELL_TOP/tests/formats/gateway-clock-jump-1" "${home[1]}/state/gateway/clock-jump"
	kill "$(node_pids gateway)"
	until_so 60 says "jumped 90s back"
}

@test "a lone node that is no server tells of a jump" {
	mesh_up 1
	until_so 60 cell health gateway
	clock_set +3h
	until_so 60 says "jumped 3h 0m ahead"
}

@test "nodes find a jump that came while they were stopped, but not after a boot" {
	servers_start 3
	for node in 1 2 3; do until_so 60 test -e "${home[node]}/state/gateway/clock-offset"; done
	for node in 1 2 3; do mesh_down $node; done
	for node in 1 2 3; do mesh_on $node clock_set +5h; done
	cp "$CELL_TOP/tests/formats/gateway-clock-offset-1" "${home[3]}/state/gateway/clock-offset"
	for node in 1 2 3; do mesh_again $node; done
	for node in 1 2; do until_so 60 mesh_on $node says "jumped 5h 0m ahead"; done
	until_so 60 grep -q "$(</proc/sys/kernel/random/boot_id)" "${home[3]}/state/gateway/clock-offset"
	until_so 60 mesh_on 3 cell health gateway
}

@test "a node finds a jump that came while it was cut off" {
	servers_start 3
	until_so 60 test -e "${home[1]}/state/gateway/clock-offset"
	for node in 2 3; do mesh_down $node; done
	until_so 60 prints "" linked
	for node in 1 2 3; do mesh_on $node clock_set -2h; done
	mesh_again 2
	until_so 60 says "jumped 2h 0m back"
}
