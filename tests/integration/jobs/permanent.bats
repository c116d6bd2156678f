#!/usr/bin/env bats
# Errors that are not retried: cell_permanent(3).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"

setup() {
	compile_setup
	node_start 'test = yes'
	project_enter "$dir/project" desk
}
teardown() { node_stop; }

failed() { cell jobs list --json --state failed "$1" | jq '[.runs[] | select(.attempts <= 1)] | length'; }
dead() { cell stream dead cards checks 2>&1 | grep -c 'attempt 1: UNAVAILABLE: .*the card is void'; }

@test "a task, a step and a subscriber fail at their first attempt, also in a test" {
	cp "$BATS_TEST_DIRNAME/permanent.c" .
	cellc --start $flags -o desk permanent.c $main $libs
	cell_from desk desk 'celldb = app macro' 'jobs = app' 'stream = app macro'
	cell jobs run desk/charge '{"number": 0}'
	cell jobs run desk/charge '{"number": 1}'
	cell jobs run desk/book '{"number": 1}'
	cell stream publish cards '{"number": 1}'
	until_so 30 prints 2 failed desk/charge
	until_so 30 prints 1 failed desk/book
	until_so 30 prints 1 dead

	cellc --start $flags -DCELL_TEST -DIN_TEST -o tested permanent.c $libs
	./tested
	[ "$(failed desk/charge) $(dead)" = '3 2' ]
}
