#!/usr/bin/env bats
# The attributes of resilience-macros(7), in programs that run.

load cells

setup_file() {
	local flags
	! has_sanitizer || return 0
	compile_setup
	flaky_start
	cell -q run celldb
	cellc $flags -o functions functions.c flaky.o $libs
	cellc $flags -o layer layer.c $libs
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	cd "$dir/app" || return
}

@test "retry repeats transient failures, with fresh outputs, and obeys the server's hint" {
	./functions retries
	./functions hints
}

@test "retry repeats no effect, and nothing that was retried below" {
	run -0 ./functions effects layers
	[ "$(grep -c 'event=no_retry name=put_then_get reason=effect' <<<"$output")" = 1 ]
}

@test "inside a transaction, a failed attempt's writes are taken back" { ./functions transactions; }

@test "timeouts, fallbacks, breakers and bulkheads" {
	run -0 ./functions timeouts breakers bulkheads
	[[ $output == *'event=breaker_open name=strict status=DEADLINE_EXCEEDED'* ]]
	[[ $output == *'event=breaker_closed name=brief'* ]]
}

@test "a hedge cancels the loser, keeps the winner's memory, and repeats no effect" {
	MALLOC_PERTURB_=85 ./functions hedges
}

@test "a client's attributes hold for all its calls, and for futures" {
	MALLOC_PERTURB_=85 ./layer clients
}

@test "three layers that retry add at most a fifth to the load, and cell top shows breakers" {
	for name in lower upper; do
		cell_from $name layer 'flaky = app' 'lower = app'
	done
	began=$SECONDS
	run -0 ./layer load
	echo "300 calls became $output"
	[ "$output" -gt 300 ]
	# The budget also earns one retry in ten seconds.
	[ "$output" -le $((360 + (SECONDS - began) / 10)) ]

	grep -rq 'event=no_retry .*reason=budget' "$CELL_RUNDIR/log"

	for _ in 1 2 3; do
		run -4 cell call lower trip
	done
	grep -q 'detail cell.resilience.v1.Retried$' <<<"$output"
	[[ $output == *'the breaker of trip is open'* ]]
	run -0 cell top --once -n 50ms lower
	grep -qE '^ +[0-9]+ lower +trip\(\) +open +0 +1 +1$' <<<"$output"
	grep -qE '^ +[0-9]+ lower +to flaky +closed +[1-9][0-9]+ +0 +0$' <<<"$output"
	[ "$(cell top --json -n 50ms lower | jq -r '.instances[].breakers[] | select(.name == "trip").state')" = open ]
	run -0 cell telemetry metrics
	grep -qE '^cell_breakers_open.*breaker="trip".* 1$' <<<"$output"
	grep -qE '^cell_breakers_open.*breaker="to flaky".* 0$' <<<"$output"
	grep -qE '^cell_breaker_refused_total.*breaker="trip".* 1$' <<<"$output"
}

@test "a hedge goes to another instance" {
	cellc $flags -DCLIENT -o hedged hedged.c $libs
	cell -q run --new flaky
	# One of the two never answers. So few calls stay within the budget.
	# cellcore names the instances only after the first hedge has begun.
	./hedged 8 3600000 "kill -STOP $core; (sleep 0.1; kill -CONT $core) &"
	cell -q retire flaky
	cell -q run flaky
}

@test "mistakes are compile errors, and a feature that is off leaves no symbol" {
	# refused WORDS SOURCE
	refused() {
		printf '#include <cell/cell.h>\n#include <cell/resilience.h>\n%s\n' "$2" >bad.c
		run -1 cellc $flags -fsyntax-only bad.c
		[[ $output == *"$1"* ]] || { echo "$output"; false; }
	}
	refused 'must have the parameters of f' 'int g(struct cell_call *, long);
		[[resilience::fallback(g)]] int f(struct cell_call *c, int n) { return !c + n; }'
	refused "both write through 'text'" \
		'[[resilience::hedge("1s")]] int f(struct cell_call *c, char *text) { return !c + *text; }'
	refused "cannot cover the stream 'out'" 'struct x_sink;
		[[resilience::retry(1)]] int f(struct cell_call *c, struct x_sink *out) { return !c + !out; }'
	CELLC_FLAGS=--start refused 'with coord::once cannot run twice' \
		'[[resilience::hedge("1s"), coord::once]] int f(struct cell_call *c) { return !c; }'
	f='int f(struct cell_call *c) { return !c; }'
	refused 'longer than max_pause' "[[resilience::retry(1, pause = \"5s\")]] $f"
	refused 'a queue needs a wait' "[[resilience::bulkhead(1, queue = 5)]] $f"
	refused 'before the second attempt' "[[resilience::hedge(\"2s\"), resilience::timeout(\"1s\")]] $f"
	refused 'its own fallback' "[[resilience::fallback(f)]] $f"
	refused 'it needs a client' '[[resilience::retry(1)]];'
	cellc $flags -Wno-unused-function --features resilience=off -o plain layer.c $libs
	nm layer | grep -q outgoing_hook
	run -1 grep -E 'resilience|cell_hook|cell_branch|[DR] outgoing_hook' <(nm plain)
}
