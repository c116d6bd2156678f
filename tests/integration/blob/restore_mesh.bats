#!/usr/bin/env bats
# A backup has each content once, so restored servers must make the second copies.
# shellcheck disable=SC2154 # the helpers set them

load suite
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() {
	skip_if_sanitized
	node_start
	dir=$BATS_TEST_TMPDIR album_build
	node_stop
}
teardown() { mesh_stop; }

are_healthy() { mesh_on 3 cell health blob && mesh_on 4 cell health blob; }

@test "a restore ends when the objects have their second copies" {
	local n=200
	servers_start 2
	cell deploy .
	seq $n | xargs -P 8 -I % cell -q blob put album/photos % album.cell
	cell backup --mesh ../backup.tar
	mesh_kill 1
	mesh_kill 2
	mesh_up 3
	cell -q init --server "${ip[3]}"
	mesh_up 4
	servers_join 4 3
	until_so 30 servers_vote 3 2
	cell restore ../backup.tar
	[ "$(mesh_on 4 contents) $(mesh_on 3 contents)" = "$n $n" ]
	until_so 90 are_healthy >/dev/null

	# Health fails while copies are missing, from the cell's start on.
	mesh_on 4 cell -q disable blob
	until_so 30 prints '' mesh_on 4 node_pids blob
	rm -r "${home[4]}"/state/blob*/contents/*
	mesh_on 4 cell -q enable blob
	until_so 90 mesh_on 4 cell health blob >/dev/null
	prints $n mesh_on 4 contents
}
