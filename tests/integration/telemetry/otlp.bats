#!/usr/bin/env bats
# The export by OTLP, to a receiver of our own. `make check-otlp` uses OpenTelemetry's.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"

setup() {
	export CELL_TELEMETRY_HTTP=off
	node_start 'log = log'
	cd "$dir" || return
	python3 "$BATS_TEST_DIRNAME/otlp/receiver.py" 2>receiver.log 3>&- &
	receiver=$!
	until_so 30 test -s port
	url=http://127.0.0.1:$(<port)
}

teardown() {
	kill "$receiver"
	wait "$receiver" || true
	node_stop
}

# span NAME: record one. Its ids are the texts "0123456789abcdef" and "01234567".
span() {
	cell -q call telemetry Record \
		"{\"spans\": [{\"trace_id\": \"MDEyMzQ1Njc4OWFiY2RlZg==\", \"span_id\": \"MDEyMzQ1Njc=\", \"name\": \"$1\"}]}"
}

# flow SIGNAL FILTER: of its counts
flow() { cell telemetry otlp --json | jq -cr ".signals[] | select(.signal == \"$1\") | $2"; }

@test "a node with the stored settings sends all signals from its start" {
	mkdir "$CELL_RUNDIR/telemetry.cell.d"
	sed "s/PORT/$(<port)/" "$BATS_TEST_DIRNAME/otlp/otlp.conf" >"$CELL_RUNDIR/telemetry.cell.d/otlp.conf"
	kill "$core"
	wait "$core"
	node_run
	until_so 30 test -s logs
	span paying
	cell -q run greeter
	cell -q retire greeter
	until_so 30 grep -qs 'cell=greeter' logs
	until_so 30 prints 1 flow traces .sent
	grep -q '0123456789abcdef.*01234567.*paying' traces
	until_so 30 grep -qs cell_otlp_dropped_total metrics
	cell -q health telemetry

	# The last batch leaves before the cell ends.
	span parting
	cell -q telemetry otlp --off
	grep -q parting traces
	run -0 cell telemetry otlp
	[[ $output == *"exports nothing"* ]]
}

@test "it retries what OTLP allows, counts the rest, and reads the secret each time" {
	echo 'Authorization=Bearer%20first' | cell -q secret set key
	cell -q telemetry otlp "$url/base/" --secret key --only traces
	echo 503 1 >answer
	span one
	until_so 30 prints '[1,0,1]' flow traces '[.sent, .rejected, .retries]'

	echo 'Authorization=Bearer second' | cell -q secret set key
	echo 400 1 >answer
	span two
	until_so 30 prints '[1,1,1]' flow traces '[.sent, .rejected, .retries]'
	run -8 cell health telemetry
	[[ $output == *"OTLP traces: the receiver refuses the request (HTTP status 400)"* ]]

	span three
	until_so 30 prints 2 flow traces .sent
	cell -q health telemetry
	diff - requests <<-'END'
		503 /base/v1/traces Bearer first
		200 /base/v1/traces Bearer first
		400 /base/v1/traces Bearer second
		200 /base/v1/traces Bearer second
	END
}

@test "wrong settings change nothing" {
	for wrong in "${url#http://}" "$url/v1/traces" "$url/a b" "$url/?a=b" "http://me:word@${url#http://}"; do
		run -2 cell telemetry otlp "$wrong"
		[[ $output != *word@* ]]
	done
	run -2 cell telemetry otlp "$url" --every 10ms
	run -2 cell telemetry otlp --secret key
	# 0.0.0.0 is this machine, but the command cannot know that.
	run -2 cell telemetry otlp "http://0.0.0.0:$(<port)" --secret key
	[[ $output == *"use https"* ]]
	run ! cell telemetry otlp "$url" --secret key
	[[ $output == *"cell secret set key"* ]]
	[ ! -e "$CELL_RUNDIR/telemetry.cell.d/otlp.conf" ]
}
