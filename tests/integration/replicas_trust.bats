#!/usr/bin/env bats
# Whom celldb shares its tables with, and what it says where it cannot replicate.
# second tier: runs several nodes

load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	sources=$CELL_TOP/tests/integration/replicas
}
teardown() { replicas_stop; }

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
