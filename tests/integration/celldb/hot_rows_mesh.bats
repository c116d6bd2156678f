#!/usr/bin/env bats
# Counters and rows that expire, in replicated tables of three nodes.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/hot_rows"

setup() { replicas_start 3 3; }
teardown() { replicas_stop; }

# holds MODE [SED-SCRIPT]
holds() {
	sed "s/MODE/replicate = \"$1\"/; ${2:-}" "$CELL_TOP/tests/integration/celldb/hot_rows/site.c" >site.c
	replicas_build site.c "$1"
	mv "$1" site
	site_holds 'mesh_on 1' 'mesh_on 2' 'mesh_on 3'
	db_on 1 verify
}

@test "raft: increments from three nodes are exact, and all copies lose the same rows" {
	holds raft
}

@test "sharded: the same, also in commits over several shards" {
	# A unique index would need the shard key.
	holds sharded 's/db::unique/db::index/; 1i #define NOT_UNIQUE'
}
