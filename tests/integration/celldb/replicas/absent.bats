#!/usr/bin/env bats
# A row moves between two databases while a transaction looks for it in both.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	cell -q run celldb
	cell -q run postgres
	project_enter "$dir/project" seeker
	cp "$BATS_TEST_DIRNAME/split/seeker.c" .
	# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
	cellc $flags -Wl,--wrap=cell_invoke -o seeker seeker.c $libs
}

teardown() {
	postgres_stop
	node_stop
}

@test "a transaction does not miss a row that comes and goes again" {
	for case in {get,count,refuse,update}" "{"near raft","shard raft","near far","far shard"}; do
		# shellcheck disable=SC2086 # three words
		echo "$case: $(./seeker $case 2>&1)"
	done >seen
	run -1 grep -v ': 1 in run [2-9]$' seen
}
