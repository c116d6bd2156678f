#!/usr/bin/env bats
# Spans and metrics stay in the memory of their program, where telemetry reads them.
# shellcheck disable=SC2016,SC2086,SC2154 # for eval; lists of words; the helpers set $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	libs="$main $libs"
	export CELL_TELEMETRY_HTTP=off
	node_start
	cell -q run telemetry
}

teardown() {
	[ -z "${follower:-}" ] || kill -9 "$follower" 2>/dev/null || true
	[ -z "${receiver:-}" ] || kill "$receiver"
	node_stop
}

till_start() {
	project_enter "$dir/till" till
	printf '[uses]\ntelemetry = app macro\n' >till.cell
	compile_once "$BATS_TEST_DIRNAME/shared/till.c"
	chmod -R a+rX .
	cell -q run till.cell
}

measured_build() {
	project_enter "$dir/measured"
	compile_once "$BATS_TEST_DIRNAME/shared/measured.c"
}

# follower_start WHAT N: its input is descriptor 4
follower_start() {
	mkfifo "$dir/lines"
	./measured "$@" <"$dir/lines" >"$dir/printed" 2>"$dir/said" 3>&- &
	follower=$!
	exec 4>"$dir/lines"
}

# counted METRIC: its calls, of all cells and outcomes
counted() { cell telemetry --json "$1" | jq '[.[] | .count // .sum] | add // 0'; }
# counts KEY
counts() { cell telemetry --counts --json | jq ".$1"; }
# sleeps CELL: how often it has gone to sleep
sleeps() { sed -n 's/^voluntary_ctxt_switches:\s*//p' "/proc/$(node_pids "$1")/status"; }

# is_idle CELL...: none wakes for 1.5 s
is_idle() {
	local cell before='' after=''
	for cell; do before+=" $(sleeps "$cell")"; done
	sleep 1.5
	for cell; do after+=" $(sleeps "$cell")"; done
	[ "$before" = "$after" ]
}

@test "a reader sees a span at once, and counters are exact after kill -9" {
	till_start
	cell call till sell '{"items": 1}'
	until_so 20 prints 1 counted sales_total
	cell call till sell '{"items": 2}'
	[ "$(cell trace --json | jq -c '[.[].name]')" = '["sell","sell"]' ]
	cell call till sell '{"items": 100000}'
	pid=$(node_pids till)
	kill -9 "$pid"
	until_so 20 test ! -e "/proc/$pid"
	[ "$(counted items_total) $(counted sales_total) $(counted sale_seconds)" = '100003 3 3' ]
	[ "$(counts spans) $(counts dropped_by_programs) $(counts refused)" = '3 0 0' ]
	cell telemetry metrics | grep -x 'items_total{cell="till",outcome="ok",kind="tea"} 100003'
}

@test "records wake nobody, and idle cells do not wake" {
	till_start
	cell call till sell '{"items": 1}'
	until_so 20 prints 1 counted sales_total
	until_so 30 is_idle till telemetry
	before=$(sleeps telemetry)
	for _ in 1 2 3; do cell call till sell '{"items": 1000}'; done
	until_so 30 is_idle till
	[ "$(sleeps telemetry)" = "$before" ]
	[ "$(counted items_total)" = 3001 ]
}

@test "an export gets each span without a reader, and then telemetry sleeps" {
	cd "$dir"
	python3 "$BATS_TEST_DIRNAME/otlp/receiver.py" 2>receiver.log 3>&- &
	receiver=$!
	until_so 30 test -s port
	cell -q telemetry otlp "http://127.0.0.1:$(<port)" --only traces
	till_start
	for n in 1 2; do
		cell call till sell '{}'
		until_so 20 prints $n eval 'grep -aos sell "$dir/traces" | wc -l'
		until_so 30 is_idle till telemetry
	done
}

@test "a new telemetry gets what the killed one had not read, and nothing twice" {
	measured_build
	follower_start follow 1000
	echo >&4
	until_so 20 prints 1 counts spans
	pid=$(node_pids telemetry)
	kill -STOP "$pid"
	echo >&4
	kill -9 "$pid"
	until_so 20 eval 'node_pids telemetry | grep -qvx "$pid"'
	# The program looks for telemetry when it records, once a second.
	rounds=1
	until [ "$(counted steps_total)" -gt 0 ]; do
		[ $rounds -lt 100 ]
		echo >&4
		rounds=$((rounds + 1))
		sleep 0.2
	done
	exec 4>&-
	wait "$follower"
	[ "$(counted steps_total) $(counts spans)" = "$((rounds * 1000)) $rounds" ]
}

@test "a short program that has to start telemetry loses nothing" {
	measured_build
	cell -q retire telemetry
	./measured steps 1000
	[ "$(cell telemetry --json steps_total | jq -c '[.[].sum]')" = '[900,100]' ]
	[ "$(counted step_seconds)" = 1000 ]
}

@test "children and threads count for themselves, and those that telemetry refuses send messages" {
	measured_build
	./measured forks 100000
	[ "$(counted steps_total)" = 300000 ]
	follower_start threads 132
	until_so 60 prints 4 grep -c 'event=records_not_shared.*128 threads' "$dir/said"
	exec 4>&-
	wait "$follower"
	all=$((300000 + $(<"$dir/printed")))
	until_so 20 prints $all counted steps_total
	[ "$(counted step_seconds) $(counts dropped_by_programs)" = "$all 0" ]
}

@test "a share of the calls starts a whole trace, and a histogram times all" {
	measured_build
	./measured outer 4000
	spans=$(counts spans)
	# A quarter have two spans. The bounds are 7 standard deviations away.
	[[ $((spans % 2)) = 0 && $spans -gt 1600 && $spans -lt 2400 ]]
	[ "$(cell trace --json last | jq -c '[.spans[] | [.name, .depth]]')" = '[["outer",0],["inner",1]]' ]
	[ "$(counted outer_seconds) $(counts dropped_by_programs)" = '4000 0' ]
}

@test "what finds no room is counted" {
	measured_build
	./measured names 500
	kept=$(counts series)
	[[ $kept -gt 350 && $((kept + $(counts dropped_by_programs))) = 500 ]]
	./measured inner 1000000
	[ $(($(counts spans) + kept + $(counts dropped_by_programs))) = 1000500 ]
	cell telemetry metrics | grep "^cell_telemetry_dropped_total.*unsent.* $(counts dropped_by_programs)$"
}

@test "a program that spoils its memory harms only its own figures" {
	till_start
	cell call till sell '{"items": 7}'
	measured_build
	pid=$(node_pids telemetry)
	for byte in 1 255; do
		rm -f "$dir/lines"
		before=$(counts spans)
		follower_start scribble $byte
		echo >&4
		until_so 20 prints $((before + 1)) counts spans
		exec 4>&-
		wait "$follower"
	done
	[ "$(counts refused)" -gt 0 ]
	[ "$(counted items_total) $(node_pids telemetry)" = "7 $pid" ]
	cell trace --json | jq -e 'any(.name == "sell")'
}
