#!/usr/bin/env bats
# pgbench's transaction, where all callers change one row. Those that lose wait in turn.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/tpcb"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/bank" bank
	bank_build
	./bank fill 2000
}

teardown() {
	engine_stop
	node_stop
}

# passes HOW PROCESSES RUNS: 32 callers commit 128 times, in at most so many runs
passes() {
	local commits failures runs
	read -r commits failures runs < <(bank_load "$1" "$2" $((32 / $2)) $((128 / $2)) 2000)
	echo "$1 in $2: $commits commits, $failures failures, $runs runs"
	((commits == 128 && failures == 0 && runs <= $3))
}

@test "no call fails, and none runs often" {
	passes functions 1 $((128 * 5))
	passes functions 16 $((128 * 5))
	case $database in
	# Only callers with the same account are in each other's way.
	postgres | sqlite)
		passes query 1 160
		passes exec 1 160
		;;
	mongo) ;;
	*) passes exec 1 $((128 * 5)) ;;
	esac
	./bank check
}
