#!/usr/bin/env bats
# One state directory has one node.
# shellcheck disable=SC2154 # the helpers set $dir

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/node"

setup() { node_start; }

teardown() {
	cell -q --rundir "$dir/second" down || true
	node_stop
}

second_up() { cell -q --rundir "$dir/second" up -t 60s "$@" 3>&-; }

@test "a second node does not start on a running node's state" {
	run ! second_up
	[[ $output == *"another node or a restore uses the state in '$CELL_STATEDIR'"* ]]
	second_up --statedir "$dir/second"
}

@test "an upgrade never lets go of the state" {
	cat >"$dir/next" <<-SH
		#!/bin/sh
		flock -n "$CELL_STATEDIR" touch "$dir/was-free"
		exec cellcore "\$@"
	SH
	chmod +x "$dir/next"
	cell -q upgrade "$dir/next"
	cell -q upgrade "$dir/next"
	[ ! -e "$dir/was-free" ]
	run ! second_up
}
