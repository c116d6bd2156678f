#!/usr/bin/env bats
# Each engine checks the fencing tokens of coord.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers
# bats file_tags=engines

load "$CELL_TOP/tests/lib/coord"
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	workers_end
	engine_stop
	node_stop
}

@test "the holder of a mutex writes, and an older one is refused" {
	consensus_start_alone
	cell -q run coord
	project_enter "$dir/project" worker
	sed "s/postgres::/db::/; $to_engine" "$BATS_TEST_DIRNAME/../coord/worker.c" >worker.c
	cellc $flags -o worker worker.c $libs
	PATH=$PWD:$PATH
	[ "$(worker append d 2 | xargs)" = 'OK OK' ]
	for how in d da; do
		worker_begin $how append $how 1 1
		until_so 60 is_stopped "$worker"
		[ "$(worker count d)" = 2 ]
		kill -CONT "$worker"
		wait "$worker"
		grep '^ABORTED fenced off' $how
	done
	[ "$(worker append da 1)" = 'OK ' ]
	[ "$(worker count d)" = 3 ]
}
