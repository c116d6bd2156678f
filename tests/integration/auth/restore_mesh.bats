#!/usr/bin/env bats
# All nodes are restored. Nothing makes local tables while the cluster is missing.

load club
load "$CELL_TOP/tests/lib/replicas"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	skip_if_sanitized
	replicas_start 1 3
}
teardown() { replicas_stop; }

# Only the first backup has the tables, as with the parts of a mesh's backup.
restore_all() {
	mesh_on 1 cell -q backup 1.tar
	for i in 2 3; do mesh_on $i cell -q backup $i.tar --without celldb; done
	for i in 1 2 3; do
		mesh_kill $i
		rm -r "${home[i]}/state"
		mesh_on $i cell -q restore --same-node $i.tar
	done
	for i in 1 2 3; do mesh_again $i; done
	mesh_wait 3
}

has_tables() { [[ $(mesh_on "$1" cell logs auth) == *event=tables_back* ]]; }

@test "auth waits for the cluster, also where it had never run" {
	mesh_on 1 cell -q auth add ada <<<"correct horse"
	mesh_on 2 cell -q run auth
	restore_all
	for i in 1 2 3; do
		refuses 'need a consensus cluster' mesh_on $i cell auth key ada
	done
	refuses 'see cell-restore(1)' mesh_on 1 cell auth key ada
	mesh_on 1 cell -q run consensus
	key=$(until_so 60 mesh_on 1 cell -q auth key ada)
	for i in 1 2 3; do
		until_so 60 mesh_on $i trade "$key"
		until_so 30 has_tables $i
		run mesh_on $i cell health auth
		[[ $output != *'its tables'* ]]
		until_so 60 mesh_on $i cell health auth
	done
}

@test "a restored node that starts alone uses the cluster's tables once it has joined" {
	mesh_on 1 cell -q auth add ada <<<"correct horse"
	key=$(mesh_on 2 cell -q auth key ada)
	mesh_on 2 cell -q backup 2.tar --without celldb
	mesh_up 4
	mesh_down 4
	rm -r "${home[4]}/state"
	mesh_on 4 cell -q restore 2.tar
	mesh_again 4
	until_so 60 test ! -e "${home[4]}/state/auth/restored-time"
	mesh_replicas 4 1 2 3
	mesh_join 4
	until_so 60 mesh_on 4 trade "$key"
	until_so 60 mesh_on 4 cell health celldb
}

# local_build TABLE
local_build() {
	printf '#include <cell/cell.h>\nstruct [[db::table]] %s { [[db::key]] int id; };\n' "$1" >a.c
	# shellcheck disable=SC2086,SC2154 # a list of words, from compile_setup
	mesh_on 1 cellc --start $flags -c a.c
}

@test "celldb makes no local table with the name of a restored raft or sharded table" {
	replicas_build "$BATS_TEST_DIRNAME/../celldb/replicas/vault.c" vault -DALL
	db_on 1 -q shards 1
	mesh_on 1 ./vault
	restore_all
	project_enter "$BATS_TEST_TMPDIR/project" vault
	refuses 'table card is raft, not local' local_build card
	refuses 'table box is sharded, not local' local_build box
	local_build other
}
