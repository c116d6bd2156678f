#!/usr/bin/env bats
# A test runs the subscribers of its service: test-macros(7), stream-macros(7).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"

setup_file() {
	local flags
	! has_sanitizer || return 0
	compile_setup
	node_start 'test = yes'
	export dir core
	cell -q run macro
	project_enter "$dir/source" payment
	cp "$BATS_TEST_DIRNAME/payment.c" .
	cellc $flags -o payment payment.c $main $libs
	cell_from payment payment
	project_enter "$dir/project" till
	cp "$BATS_TEST_DIRNAME"/till/* "$CELL_TOP/tests/integration/resilience/expect.h" .
	cellc --start $flags -c till.c
	cellc -o till till.o $main $libs
	# A test needs no real cell, and does not keep it from starting later.
	cellc --start $flags -DCELL_TEST -o alone alone.c $libs
	./alone
	cell_from till till 'celldb = app macro' 'jobs = app' 'stream = app macro' \
		'events = app macro' 'payment = app'
	cellc --start $flags -DCELL_TEST -o tested tested.c till.o $libs
	cellc --start $flags -DCELL_TEST -DSLEEPS -o sleeper tested.c till.o $libs
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	cd "$dir/project" || return
}

billed_by_cell() { cell call till count | jq -r '.nBilledHere // 0'; }

@test "a subscriber runs in the test and meets its mocks, while the real one rests" {
	run -0 ./tested messages
	[ -z "$output" ]
	[ "$(billed_by_cell)" = 0 ]
}

@test "one wait covers tasks that publish, and subscribers that enqueue" {
	./tested chain
}

@test "a subscriber in a test passes on the user of its message" {
	./tested relays
	run -0 cell stream tail sales --json
	[ "$(jq -r '.. | objects | select(.key == "relayed") | .user' <<<"$output")" = grace ]
}

@test "a projection runs in the test" {
	./tested projects
}

@test "retries follow the test's clock, and the last one makes a dead letter" {
	run -0 ./tested retries
	[ "$(grep -c 'the subscriber .*Till/Charge has failed: .*by test_fail' <<<"$output")" = 5 ]
	run -0 cell stream dead sales billing
	[[ $output == *eve*'attempt 3: UNAVAILABLE'* && $output != *joe* ]]
	cell stream redrive --discard sales billing
}

@test "a second test at the same time is refused" {
	run -0 ./tested twice
	[[ $output == *'another test, '* ]]
}

@test "a test without test_run_jobs() leaves the messages to the real cell, and says so once" {
	[ "$(billed_by_cell)" = 0 ]
	run -0 ./sleeper sleeps
	[ "$(grep -c "subscribers of till run in the real cell, past this test's mocks" <<<"$output")" = 1 ]
	[ "$(billed_by_cell)" = 1 ]
	cell health stream
}
