#!/usr/bin/env bats
# cache::table on three nodes, in each mode of replication. The third is no member of the cluster.
# shellcheck disable=SC2034,SC2154 # the helpers use and set them

load shelf
load "$CELL_TOP/tests/lib/replicas"

setup() { replicas_start 2 3; }
teardown() { replicas_stop; }

# all_hold CENTS: the process of each node has that answer for the book 1
all_hold() { for n in 1 2 3; do until_so 30 mesh_on $n holds "$1" 1; done; }

# keeps MODE
keeps() {
	shelf=$1 edit="s/db::table/&(replicate = \"$1\")/"
	mesh_on 1 shelf_build "${home[1]}/$shelf" -DONLY_BOOKS
	for n in 1 2 3; do mesh_on $n cell -q run "${home[1]}/$shelf"; done
	all_hold none
	for n in 1 2 3; do
		mesh_on $n cell call "$shelf" put "{\"id\": 1, \"cents\": $n}"
		all_hold $n
	done
	mesh_on 3 cell call "$shelf" own '{"id": 2}'
}

# migrates: the start of a newer version on one node computes a column anew
migrates() {
	mesh_on 1 shelf_build "${home[1]}/$shelf" -DONLY_BOOKS -DMIGRATED
	mesh_on 1 cell -q run --new "$shelf"
	for n in 2 3; do
		until_so 30 mesh_on $n prints 9 member_of gross "$shelf" get '{"id": 1}'
	done
}

@test "each node's process keeps a raft or gossip row until any node writes or migrates it" {
	keeps raft
	migrates
	keeps gossip
}

@test "the same holds for a sharded table" {
	keeps sharded
	migrates
}
