#!/usr/bin/env bats
# ml::train after a clock was ahead: cell-ml(8).

load churn
load "$CELL_TOP/tests/lib/clock"

setup() {
	compile_setup
	clock_start
	node_start
}
teardown() { node_stop && clock_stop; }

last_trained() { shown '.versions[-1].trained_us // 0'; }
has_trained_ahead() { [ "$(last_trained)" -gt $(((EPOCHSECONDS + 3600) * 1000000)) ]; }
has_trained_now() { ! has_trained_ahead; }

@test "runs come on schedule again after a clock was ahead, also without predictions" {
	churn_start 's/rounds = 20/&, every = "2s"/'
	fill
	clock_set +8h
	until_so 60 has_trained_ahead
	clock_set +0
	until_so 60 has_trained_now
}

@test "health reports a run that does not begin" {
	churn_start 's/rounds = 20/&, every = "2s"/'
	fill
	until_so 60 prints stays verdict
	cell -q disable jobs
	until_so 60 prints '' node_pids jobs
	clock_set +1h
	until_so 60 health_says 'a run has waited for its turn'
	cell -q enable jobs
	cell -q run jobs
	until_so 60 cell health ml
}
