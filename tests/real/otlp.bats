#!/usr/bin/env bats
# OpenTelemetry's own receiver judges the export. `make check-otlp` builds it, and runs this.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"

receiver_start() {
	"$CELL_BUILD/otlp-judge/receiver" "127.0.0.1:$port" cert.pem key.pem word >>got 3>&- &
	receiver=$!
}

receiver_stop() {
	kill "$receiver"
	wait "$receiver"
	receiver=
}

setup() {
	export CELL_TELEMETRY_HTTP=off
	node_start 'log = log' 'trace-sample = 1'
	cd "$dir" || return
	port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem \
		-subj /CN=receiver -addext subjectAltName=IP:127.0.0.1 -out cert.pem
	receiver_start
	cell -q run egress
	mkdir -m 755 "$CELL_STATEDIR/egress/authorities"
	install -m 644 cert.pem "$CELL_STATEDIR/egress/authorities/receiver.pem"
	echo 'Authorization=Bearer%20word' | cell -q secret set key
	cell -q telemetry otlp "https://127.0.0.1:$port" --secret key --every 2s
}

teardown() {
	cell telemetry otlp
	[ -z "$receiver" ] || receiver_stop
	node_stop
}

flow() { cell telemetry otlp --json | jq -cr ".signals[] | select(.signal == \"$1\") | $2"; }

# The greeter's spans, as the receiver has read them.
spans() {
	jq -c '.resourceSpans[]? | select(.resource.attributes[0].value.stringValue == "greeter") |
		.scopeSpans[].spans[]' got
}
n_spans() { spans | wc -l; }

@test "it accepts all three signals over TLS, with the right ids and counts" {
	for _ in 1 2 3 4 5; do cell -q call greeter Greet '{"name": "Ada"}'; done
	until_so 30 prints 5 n_spans
	[ "$(spans | jq -r .kind | sort -u)" = 2 ]
	for id in $(spans | jq -r .traceId); do
		[ "$(cell trace --json "$id" | jq -r '.spans[] | select(.cell == "greeter") | .span')" = \
			"$(spans | jq -r --arg id "$id" 'select(.traceId == $id) | .spanId')" ]
	done
	# points NAME KIND: the greeter's series of Greet, in the last export
	points() {
		jq -c --arg name "$1" '.resourceMetrics[]?.scopeMetrics[].metrics[] | select(.name == $name) |
			.'"$2"'.dataPoints[] | select(any(.attributes[].value.stringValue; endswith("/Greet")))' got | tail -1
	}
	calls() { points cell_calls_total sum | jq .asDouble; }
	until_so 30 prints 5 calls
	[ "$(points cell_call_duration_seconds histogram | jq '[.bucketCounts[] | tonumber] | add')" = 5 ]
	cell -q retire greeter
	lines() {
		jq -r '.resourceLogs[]? | select(.resource.attributes[0].value.stringValue == "greeter") |
			.scopeLogs[].logRecords[].body.stringValue' got
	}
	until_so 30 grep -q 'cell=greeter.*event=drained' got
	[ "$(lines | wc -l)" = "$(cell logs greeter | wc -l)" ]
	cell -q health telemetry
}

@test "it is down for a minute: calls go on, memory is bounded, and drops are counted" {
	load_run() { cell pinger --json --method greet --rate 2000 --duration "$1" greeter; }
	load_run 10s >before
	receiver_stop
	load_run 60s >during
	peak_kb=$(awk '/^VmHWM/ { print $2 }' "/proc/$(node_pids telemetry)/status")
	{ cat before during; echo "peak: $peak_kb kB"; cell telemetry otlp; } | sed 's/^/# /' >&3
	[ "$(jq -c '[.ok > 0, .failed]' during)" = '[true,0]' ]
	[ "$peak_kb" -lt 49152 ]
	[ "$(flow traces .dropped)" -gt 0 ]
	run -8 cell health telemetry

	receiver_start
	until_so 60 prints 0 flow traces .queued
	# Each scrape adds a few spans, so we stop the receiver before we count.
	receiver_stop
	all=$(jq '[.resourceSpans[]?.scopeSpans[].spans | length] | add // 0' got | jq -s add)
	until_so 10 prints "$all" flow traces .sent
}
