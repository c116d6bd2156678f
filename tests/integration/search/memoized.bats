#!/usr/bin/env bats
# A memoized function stores no answer of an index that lags.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load shop
load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

# counts REPLICATE
counts() {
	compile_setup
	replicas_start 1 1
	project_enter "${home[1]}/shop" shop
	sed "s/db::table/&(replicate = \"$1\")/" "$BATS_TEST_DIRNAME/memoized.c" >shop.c
	mesh_on 1 cellc --start $flags -o shop shop.c $libs
	run -0 mesh_on 1 ./shop
	echo "$output"
}

@test "a memoized search waits for the index" {
	counts raft
	[[ $output == *"500 1000 1500 2000 in "[4-7] ]]
}

@test "a memoized search of a sharded table is not stored" {
	counts sharded
	[[ $output == *" in 8" ]]
}
