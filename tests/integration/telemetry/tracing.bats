#!/usr/bin/env bats
# Traces without attributes: cell-tracing(7).

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/mesh"

setup() { export CELL_TELEMETRY_HTTP=off; }
teardown() { if [ -n "${cores[1]:-}" ]; then mesh_stop; else node_stop; fi; }

shop_run() {
	MANIFEST='[uses]\ngreeter = app\nrelay = app\ntelemetry = app macro' \
		http_app shop "$BATS_TEST_DIRNAME/tracing/shop.c"
}

relay_run() {
	mkdir "${home[2]}/relay"
	cd "${home[2]}/relay" || return
	cp -r "$BATS_TEST_DIRNAME/tracing/relay.py" "$CELL_TOP/clients/python/src/cell" .
	# Only the first method.
	sed '/rpc Greet[A-Z]/d' "$CELL_TOP/proto/greeter.proto" >greeter.proto
	cell generate greeter.proto --language python --output greeter.py
	printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 -B relay.py' \
		'ready-timeout = 60s' '[uses]' 'greeter = app' '[serves]' 'remote = */*' \
		'[sandbox]' 'files = relay.py greeter.py cell' >relay.cell
	chmod -R a+rX .
	cell -q run .
}

# sample RATE: of the node in $CELL_RUNDIR, whose cellcore is $core
sample() {
	local n
	n=$(grep -c event=reloaded "$dir/log" || true)
	sed -i "/^trace-sample/d; /^\[node\]/a trace-sample = $1" "$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	until_so 10 prints $((n + 1)) grep -c event=reloaded "$dir/log"
}

shows() { cell trace --json "${@:2}" | json_says "$1"; }
taken() { cell telemetry --counts --json | jq .spans; }
# An instance reports its drops with its next span.
has_dropped() {
	cell -q call greeter greet '{"name": "x"}' >/dev/null
	cell telemetry --counts --json | jq '.dropped_by_programs > 0'
}
logged() { cell logs --json --trace "$1" | jq -r .cell | sort -u | xargs; }
tries() { cell telemetry --json tries_total | jq '[.[].sum] | add'; }

@test "a request through the front door, C and Python on three nodes is one trace" {
	skip_if_sanitized
	local id given=a1b2c3d4e5f60718293a4b5c6d7e8f90
	conf[1]='trace-sample = 1' conf[2]='passive = greeter'
	mesh_start 3 "observers = node1-$$"
	mesh_on 3 cell -q run greeter
	mesh_on 2 relay_run
	dir=${home[1]} core=${cores[1]}
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
	printf '[http]\naccess-log = yes\n' | install -D /dev/stdin "$dir/state/http/http.conf"
	shop_run
	until_so 20 mesh_finds 1 relay 2
	cell -q retire greeter
	until_so 20 mesh_finds 2 greeter 3

	[ "$(http_get /hello/Ada | jq -r .name)" = 'Hello, Ada!' ]
	until_so 20 shows '.spans | length == 4' last
	cell trace --json last >"$dir/trace"
	jq -r '.spans[] | "\(.depth) \(.cell) \(.node[:5]) \(.name) \(.http_status)"' "$dir/trace" |
		diff - <(printf '%s\n' '0 http node1 GET /hello/{name} 200' \
			'1 shop node1 cell.shop.v1.Shop/Hello 0' \
			'2 relay node2 cell.greeter.v1.Greeter/Greet 0' \
			'3 greeter node3 cell.greeter.v1.Greeter/Greet 0')
	json_says '.missing == []' <"$dir/trace"
	id=$(jq -r .trace "$dir/trace")
	until_so 10 prints 'http relay shop' logged "${id:0:8}"
	[ "$(logged "${id^^}")" = 'http relay shop' ]
	# The filter matches on one node, and the row counts the spans of all.
	shows 'map([.name, .spans]) == [["GET /hello/{name}", 4]]' --cell greeter

	# Handlers that wait at the same time keep their own ids.
	http_get '/hello/n[1-20]' --parallel --no-progress-meter >/dev/null
	[ "$(http_code /hello/nobody -H "traceparent: 00-$given-0102030405060708-01")" = 503 ]
	until_so 10 shows "map([.trace, .failed]) == [[\"$given\", 3]]" --failed
	shows '.spans[0].parent == "0102030405060708"' a1b2c3d4
	until_so 10 prints 'http relay shop' logged $given
	cell logs --mesh -n 0 --grep name=n | sed -n 's/.* name=\(n[0-9]\)/\1/p' | sort | uniq -c >"$dir/pairs"
	[ "$(grep -c '^ *2 n[0-9]* trace=' "$dir/pairs")" -eq 20 ]

	# The list has enough digits of an id that begins with zeros.
	given=0000000000000000a3ce929d0e0e4736
	[ "$(http_code /hello/nobody -H "traceparent: 00-$given-0102030405060708-01")" = 503 ]
	until_so 10 eval "cell trace --failed | grep -q '^$given '"

	# Node 1 has no observers, and node 3 is gone.
	mesh_down 3
	run -0 mesh_on 2 cell trace "$id"
	[[ $output == *"the spans of ${name[1]} are missing: "*"add \"observers = ${name[2]}\""* ]]
	shows "(.spans | length) == 3 and [.missing[].node] == [\"${name[3]}\"]" "$id"
}

@test "the rate is off at first, follows SIGHUP, and holds for a share of calls" {
	node_start
	cell -q call greeter greet '{"name": "x"}'
	cell -q retire greeter
	[ -z "$(node_pids telemetry)" ]

	cell -q run greeter
	sample 0.25
	cell -q pinger -m greet -r 4000 -d 500ms greeter
	# An instance sends its last spans before it ends.
	cell -q retire greeter
	# Eight standard deviations.
	[ "$(taken)" -gt 345 ]
	[ "$(taken)" -lt 655 ]

	local before
	before=$(taken)
	cell -q run greeter
	sample 0
	cell -q pinger -m greet -r 4000 -d 50ms greeter
	cell -q retire greeter
	[ "$(taken)" -eq "$before" ]
}

@test "a scrape starts no trace" {
	node_start 'trace-sample = 1'
	for cell in telemetry cache jobs stream; do
		cell -q run "$cell"
	done
	run -0 cell telemetry metrics
	[[ $output == *cell_cache_* ]]
	cell -q call greeter greet '{"name": "x"}'
	# An instance reports its spans before it ends.
	for cell in cache jobs stream greeter; do
		cell -q retire "$cell"
	done
	until_so 10 prints 1 taken
}

@test "calls go on while telemetry hangs, and the lost spans are counted" {
	node_start 'trace-sample = 1'
	cell -q run telemetry
	local pid
	pid=$(node_pids telemetry)
	kill -STOP "$pid"
	cell pinger --json -m greet -r 10000 -d 300ms -t 2s greeter >"$dir/load" || true
	kill -CONT "$pid"
	json_says '.ok > 1024 and .ok == .sent' <"$dir/load"
	until_so 20 prints true has_dropped
}

@test "sample on a span chooses whole traces, and no counts" {
	skip_if_sanitized
	node_start
	shop_run
	cell -q call shop repeat
	until_so 10 prints 400 tries
	shows 'length > 30 and length < 170 and all(.name == "sometimes" and .spans == 2)' -n 1000
}
