#!/usr/bin/env bats
# cache::table on three nodes, in each mode of replication.
# shellcheck disable=SC2034,SC2154 # the helpers use and set them

load shelf
load "$CELL_TOP/tests/lib/replicas"

setup() { replicas_start 3 3; }
teardown() { replicas_stop; }

# all_hold CENTS: the process of each node has that answer for the book 1
all_hold() { for n in 1 2 3; do until_so 30 mesh_on $n holds "$1" 1; done; }

@test "each node's process keeps a row of a raft, gossip or sharded table until any node writes" {
	for shelf in raft gossip sharded; do
		edit="s/db::table/&(replicate = \"$shelf\")/" \
			mesh_on 1 shelf_build "${home[1]}/$shelf" -DONLY_BOOKS
		for n in 1 2 3; do mesh_on $n cell -q run "${home[1]}/$shelf"; done
		all_hold none
		for n in 1 2 3; do
			mesh_on $n cell call $shelf put "{\"id\": 1, \"cents\": $n}"
			all_hold $n
		done
		mesh_on 2 cell call $shelf own '{"id": 2}'
	done
}
