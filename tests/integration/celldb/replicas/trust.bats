#!/usr/bin/env bats
# Whom celldb shares its tables with, and what it says where it cannot replicate.

load "$CELL_TOP/tests/lib/etcd"
load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	sources=$CELL_TOP/tests/integration/celldb/replicas
}
teardown() {
	replicas_stop
	etcd_stop
}

@test "the celldb of a trusted node gets no local table, no Admin and no macros" {
	replicas_start 0 1
	replicas_build "$sources/secret.c"
	mesh_on 1 ./secret
	mkdir -p cells/celldb
	cat >cells/celldb/celldb.cell <<-CELL
		[cell]
		name = celldb
		exec = $CELL_BUILD/tests/bin/false_celldb ${name[1]}
		[uses]
		celldb = all
	CELL
	mesh_up 2 "cells = $PWD/cells:$CELL_BUILD/cells"
	mesh_join 2
	mesh_wait 2
	mesh_on 2 cell -q run celldb
	has_told() { mesh_on 2 cell logs celldb >told && grep -q Provider told; }
	until_so 20 has_told
	cat told
	[ "$(grep -cE '(Tables|Admin|Provider) PERMISSION_DENIED' told)" -eq 3 ]
}

has_status() { [[ $(mesh_on "$2" ./teller "${@:3}") == "$1 "* ]]; }

@test "a node that is not listed is refused, until the advice is followed" {
	replicas_start 1 2
	replicas_build "$sources/teller.c"
	mesh_replicas 1 1
	mesh_on 1 ./teller put
	until_so 10 has_status PERMISSION_DENIED 2 get
	for verb in put get "stale 60000" balances; do
		run ! mesh_on 2 ./teller $verb
		[[ $output == *"add ${name[2]} to \"replicas =\" under [node] in ${home[1]}/run/node.conf"* ]]
	done
	mesh_replicas 1 1 2
	mesh_on 2 ./teller put

	# Nor does a node send its rows to one that it does not list.
	mesh_replicas 2 2
	until_so 10 has_status PERMISSION_DENIED 2 put
	run ! mesh_on 2 ./teller put
	[[ $output == *"add ${name[1]} to \"replicas =\" under [node] in ${home[2]}/run/node.conf"* ]]
}

@test "a program cannot speak as a celldb" {
	replicas_start 0 1
	run ! mesh_on 1 cell call celldb Replica/Wake '{"name": "raft"}'
	[[ $output == *"only the celldbs of this mesh may call this method"* ]]
}

@test "a mesh without a cluster refuses raft tables, and its advice helps" {
	replicas_start 0 3
	replicas_build "$sources/teller.c"
	run ! mesh_on 2 ./teller put
	[[ $output =~ "need a consensus cluster (run: "(cell[^\)]*)\) ]]
	mesh_on 2 ${BASH_REMATCH[1]}
	until_so 30 mesh_on 2 ./teller put
	mesh_on 3 ./teller get
}

@test "consensus on etcd refuses raft tables, and names the ways out" {
	replicas_start 0 1
	replicas_build "$sources/teller.c"
	etcd_start 1
	mesh_on 1 etcd_conf
	# celldb may have started consensus already, with the old setting.
	refused() {
		mesh_on 1 cell -q retire consensus || true
		[[ $(mesh_on 1 ./teller put 2>&1) == *"consensus on etcd has none; use \"backend = raft\""* ]]
	}
	until_so 20 refused
}
