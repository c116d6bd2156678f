#!/usr/bin/env bats
# What attributes add to a call, in instructions and system calls. libcell/instructions.bats says
# why they are counted. The cells are those of `make bench-attributes`.
#
#   instructions, with the wrapper          measured (gcc 12, x86-64)
#   a span                                  510
#   a span that is not sampled              118
#   a counter                                78
#   a histogram                             285
#
# The wrapper's own share is 28. Under valgrind a look at the clock takes about 55, and else 12.
#
# All five cannot be counted: coord and cache do work by the time that valgrind takes.
# Bounds are about 10 % above. If you make one cheaper, lower its bound and its figure.
# shellcheck disable=SC2034,SC2086,SC2154 # the helpers use $core; lists of words

CALLS=2000

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/node"

# A node without sandboxes, since valgrind runs in none. $1 runs the cell cost.
cells_start() {
	compile_setup
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-counted.XXXXXX")
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
	chmod 755 "$dir"
	mkdir -m 700 "$dir/run"
	mkdir -m 777 "$dir/out"
	printf '[node]\nname = cost%d\nmetrics = off\n' "$$" >"$dir/run/node.conf"
	cellcore --no-sandbox --rundir "$CELL_RUNDIR" --statedir "$CELL_STATEDIR" >"$dir/log" 2>&1 3>&- &
	core=$!
	until_so 30 cell ps >/dev/null 2>&1
	for cell in cache coord resilience telemetry; do cell -q run $cell; done
	consensus_start_alone
	cell -q auth add ada editor <<<'correct horse'
	cell_start cost "$1"
	cell call cost list | jq -j .text >"$dir/rows"
}

# cell_start NAME RUNNER
cell_start() {
	project_enter "$dir/$1" "$1"
	sed "s/service(\"cost\")/service(\"$1\")/" "$CELL_TOP/tests/bench/attributes_cost.c" >"$1.c"
	printf '[uses]\ncost = app ticket\nauth = ticket\ncache = app\ncoord = app\ntelemetry = app macro\n' >"$1.cell"
	cellc $flags -Wno-missing-field-initializers -O2 -o "$1" "$1.c" "-L$CELL_BUILD/lib" -lcell-main -lcell
	printf '#!/bin/sh\ncd "%s"\nCELL_WAKE=sleep exec %s ./%s\n' "$PWD" "$2" "$1" >run.sh
	printf '[cell]\nexec = run.sh\nready-timeout = 1m\n' >>"$1.cell"
	chmod -R a+rx .
	cell -q run "$1.cell"
}

teardown() {
	[ -z "${tracers:-}" ] || kill $tracers 2>/dev/null || true
	node_stop
}

# calls CELL METHOD ROW N: N calls of the row with that name
calls() {
	local row
	row=$(awk -F '\t' -v name="$3" '$1 == name { print NR - 1 }' "$dir/rows")
	[ -n "$row" ]
	cell call --as ada --timeout 2m "$1" "$2" "{\"row\": $row, \"calls\": $4}" >/dev/null
}

# count ROW: set $count to the instructions of one call of the row's function
count() {
	calls cost measure_alone "$1" 10
	cell call cost list >"$dir/listed"
	rm -f "$dir"/out/cost.*
	calls cost measure_alone "$1" $CALLS
	cell call cost list >"$dir/listed"
	count=$(($(sed -n 's/^totals: //p' "$dir"/out/cost.*) / CALLS))
}

# adds MOST ROW: the row takes at most MOST instructions more than $plain
adds() {
	count "$2"
	echo "$2: $((count - plain)) instructions (at most $1)"
	# Less would mean that the attribute did not run.
	[[ $((count - plain)) -gt 20 && $((count - plain)) -le $1 ]]
}

@test "attributes add no more instructions than they did" {
	skip_unless_countable
	cells_start "valgrind -q --tool=callgrind --vgdb=no --dump-before=cell_run_cost_list \
		--callgrind-out-file=../out/cost"
	count 'no attribute'
	plain=$count
	adds 560 'telemetry::span'
	adds 130 'the same, not sampled'
	adds 86 'telemetry::counter'
	adds 310 'telemetry::histogram'
}

# trace CELL: note its system calls in a file of its name, until the tracer ends
trace() {
	local pid
	pid=$(node_pids "$1")
	strace -f -qq -o "$dir/out/$1" -p "$pid" 3>&- &
	tracers+=" $!"
	until_so 20 grep -q '^TracerPid:[[:space:]]*[1-9]' "/proc/$pid/status"
}

# The cell cost sleeps and wakes its caller, with or without attributes, so that is left out.
# Each time that it wakes another cell, that one makes system calls.
@test "a busy caller of all five attributes causes under one system call in 100 calls" {
	strace -o /dev/null true || skip "NOTHING IS COUNTED: strace is missing or not permitted"
	cells_start "strace -f -qq --seccomp-bpf -e 'trace=!/^(epoll_p?wait|write|preadv2)$' -o ../out/cost"
	cell_start caller ''
	calls caller flood 'all five, a hit' 1000
	for cell in cache coord telemetry; do trace $cell; done
	before=$(wc -l <"$dir/out/cost")
	calls caller flood 'all five, a hit' 400000
	kill $tracers
	wait $tracers || true
	tracers=
	(cd "$dir/out" && wc -l -- *)
	[ "$before" -gt 0 ]
	[ -s "$dir/out/coord" ]
	[ -s "$dir/out/telemetry" ]
	[ $(($(cat "$dir"/out/* | wc -l) - before)) -lt 4000 ]
	[ "$(cell telemetry --counts --json | jq '.spans + .dropped_by_programs')" = 401000 ]
}
