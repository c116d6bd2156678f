#!/usr/bin/env bats
# The backup of a mesh, whose servers are in two regions.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/integration/backup/mesh"

teardown() { replicas_stop; }

@test "a mesh's backup has the rows of its own region, and new servers get them" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	for i in 1 3; do
		conf[i]="labels = region=eu"
		conf[i + 1]="labels = region=us"
	done
	servers_new 1 2
	until_so 60 cell -q db shards 2
	until_so 60 ./people add eu 1 9 MARK-EU
	until_so 60 ./people add us 1 5 MARK-US
	run -0 mesh_on 2 cell backup --mesh us.tar
	[[ $output == *"region eu"* ]]
	run -1 grep -q MARK-EU us.tar
	cell -q backup --mesh eu.tar
	run -1 grep -q MARK-US eu.tar

	servers_lose 1 2
	servers_new 3 4
	cell -q restore eu.tar
	until_so 60 prints 9 cell db count customer
	tar -xOf us.tar "nodes/${name[2]}.tar" | tar -x online
	mesh_on 4 cell -q disable celldb
	db_on 4 -q restore online/celldb --keys online/celldb.keys --only sharded
	mesh_on 4 cell -q enable celldb
	until_so 60 db_on 4 tables
	folder=$(db_on 4 replicate | grep -om1 'aside/sharded[.0-9]*')
	until_so 60 db_on 4 replicate customer --from "$folder" --add
	[ "$(cell db count customer)" = 14 ]
	run ! grep -rqs -D skip MARK-EU "${home[4]}"
	run ! grep -rqs -D skip MARK-US "${home[3]}"
}
