#!/usr/bin/env bats
# Other nodes change a gossip table after its rename has begun.
# shellcheck disable=SC2154 # variables of the helpers

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/replicas"

setup() {
	replicas_start 0 2
	replicas_build "$BATS_TEST_DIRNAME/tally.c"
}
teardown() { replicas_stop; }

health_has() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }

@test "health names the old copies of a renamed table, until they are dropped" {
	mesh_on 2 ./tally add 1 1
	until_so 30 prints 1 db_on 1 count item
	db_on 1 rename tally score
	mesh_on 2 ./tally add 2 1
	until_so 30 health_has 1 "${name[2]} still has the gossip table tally/item"
	cmp "${home[1]}/state/celldb/renamed" "$CELL_TOP/tests/formats/db-renamed-1"
	mesh_down 1
	mesh_again 1
	until_so 60 health_has 1 "${name[2]} still has"
	mesh_on 1 cell health celldb 2>&1 | grep -o 'cell db drop --force [a-z/]*' | mesh_on 2 sh -e
	until_so 60 mesh_on 1 cell health celldb
	[ ! -e "${home[1]}/state/celldb/renamed" ]
}

@test "a rename that goes on compares again" {
	replicas_build "$BATS_TEST_DIRNAME/tally.c" newer -DNEWER
	mesh_on 1 ./tally open
	mesh_on 1 cell call celldb SetRename '{"from": "tally", "to": "score", "tables": [{"name": "item", "to": "gossip"}]}'
	mesh_on 2 ./newer open
	run -1 db_on 1 rename tally score
	[[ $output == *"${name[2]} has the column 'secret'"* ]]
}
