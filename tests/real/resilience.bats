#!/usr/bin/env bats
# `make check-resilience`: gobreaker judges the breaker, and the clock judges a hedge and a
# test's time.
# N_HISTORIES and N_CALLS set the sizes. It needs Go 1.27, and fetches gobreaker.

load ../integration/resilience/cells

setup() { compile_setup; }
teardown() { node_stop; }

@test "the breaker goes through the same states as gobreaker" {
	export N_HISTORIES=${N_HISTORIES:-1000} HISTORIES=$BATS_TEST_TMPDIR/histories
	cd "$BATS_TEST_TMPDIR"
	cp "$BATS_TEST_DIRNAME/resilience/histories_test.go" .
	printf 'module histories\n\ngo 1.27\n' >go.mod
	go get github.com/sony/gobreaker/v2@v2.4.0
	go test -count=1 .
	cc $flags -I"$CELL_TOP/cells" -o judge "$BATS_TEST_DIRNAME/resilience/judge.c"
	run -0 ./judge <"$HISTORIES"
	echo "# $output" >&3
	[[ $output == "$N_HISTORIES histories agree"* ]]
}

@test "one instance in four is slow: a hedge cuts the 99th percentile by five" {
	n=${N_CALLS:-400}
	flaky_start
	for _ in 2 3 4; do
		cell -q run --new flaky
	done
	for kind in PLAIN FUNCTION CLIENT; do
		cellc $flags -D$kind -o $kind hedged.c $libs
	done
	plain=$(./PLAIN "$n" 100)
	function=$(./FUNCTION "$n")
	client=$(./CLIENT "$n")
	echo "# p99 in us: $plain plain, $function by a function's hedge, $client by a client's" >&3
	[ $((5 * function)) -le "$plain" ]
	[ $((5 * client)) -le "$plain" ]
}

@test "a test of a workflow that sleeps 30 days ends within a second" {
	node_start 'test = yes'
	month_build
	run -0 ./month
	echo "# ${output#* } ms" >&3
	[ "${output#* }" -lt 1000 ]
}
