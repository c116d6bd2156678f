#!/usr/bin/env bats
# The metrics that every cell has without an attribute, and how Prometheus finds the nodes.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped"
	mesh_stop
	node_stop
}

# sum METRIC [PATTERN]: of the series whose labels match
sum() {
	cell telemetry metrics | awk -v name="$1{" -v labels="${2:-}" \
		'index($0, name) == 1 && $0 ~ labels { sum += $NF } END { print sum + 0 }'
}
address() { cell telemetry --counts --json | jq -r .http; }
get() { curl -fsS --noproxy '*' "http://$1"; }
# greet N: so many calls, in runs that each make a connection
greet() { cell pinger --from-here --json -m greet -s 1 -r "$(($1 * 5))" -d 200ms greeter | jq .ok; }

@test "calls are counted by caller and status, also those of instances that are gone" {
	local calls=0 round
	node_start "metrics = 127.0.0.1:0"
	until_so 10 prints 1 eval 'node_pids telemetry | wc -l'
	for round in 1 2 3; do
		calls=$((calls + $(greet 200)))
		((round != 2)) || cell telemetry metrics >/dev/null
		calls=$((calls + $(greet 200)))
		cell -q retire greeter
	done
	[ "$(sum cell_calls_total 'cell="greeter",version="",method="cell.greeter.v1.Greeter/Greet",caller="outside",status="OK"')" -eq "$calls" ]
	[ "$(sum cell_call_duration_seconds_count 'cell="greeter"')" -eq "$calls" ]
	[ -z "$(node_pids greeter)" ]

	run ! cell call greeter GreetMany '{"name": "a", "count": 4000000000}'
	until_so 10 prints 1 sum cell_calls_total 'GreetMany.*status="INVALID_ARGUMENT"'
	cell -q pinger -m greet -s 1 -d 50ms greeter >/dev/null
	until_so 10 eval '(($(sum cell_calls_total "caller=\"pinger\"") > 0))'
	calls=$(sum cell_calls_total 'cell="greeter"')
	node_kill greeter
	until_so 10 prints 1 sum cell_restarts_total 'cell="greeter"'
	[ "$(sum cell_calls_total 'cell="greeter"')" -eq "$calls" ]
	get "$(address)/metrics" | grep -q '^cell_memory_bytes{node="[^"]*",cell="telemetry",version=""} [1-9]'
	cell telemetry metrics --json | jq -e '.metrics[] | select(.name == "cell_call_duration_seconds")
		| .kind == "histogram" and (.points[0].buckets | length) == (.bounds | length) + 1'
}

@test "an instance that hangs is reported, and the others are counted meanwhile" {
	node_start "metrics = off"
	cell -q run telemetry
	cell -q run greeter
	[ "$(address)" = off ]
	stopped=$(node_pids greeter)
	kill -STOP "$stopped"
	[ "$(sum cell_instances_silent 'cell="greeter"')" -eq 1 ]
	until_so 10 prints 1 sum cell_instances_silent
	kill -CONT "$stopped"
	until_so 10 prints 0 sum cell_instances_silent
}

@test "a shipped cell gives its own metrics, and a user's cell is not believed" {
	node_start "metrics = off"
	for cell in telemetry celldb cache; do
		cell -q run $cell
	done
	until_so 10 prints 1 sum cell_db_healthy
	until_so 10 eval 'cell telemetry metrics | grep -q ^cell_cache_limit_bytes'

	cell -q retire cache
	mkdir "$dir/mine"
	cp "$CELL_BUILD"/cells/cache/cache{,.cell} "$dir/mine"
	cell -q run "$dir/mine/cache.cell"
	cell call cache collect | grep -q cell_cache_limit_bytes
	until_so 10 eval 'cell telemetry metrics | grep -q "^cell_calls_in_flight.*cell=.cache"'
	[ "$(sum cell_cache_limit_bytes)" = 0 ]
}

@test "a cell that ends does not start telemetry" {
	node_start
	cell -q call greeter Greet '{"name": "a"}' >/dev/null
	cell -q retire greeter
	[ -z "$(node_pids telemetry)" ]
}

@test "each node gets a port, one lists them all, and only observers read another's metrics" {
	local one two
	conf[2]="observers = node1-$$"
	mesh_start 2
	one=$(mesh_on 1 address)
	get "$one/targets" >"$BATS_TEST_TMPDIR/targets"
	two=$(mesh_on 2 address)
	[[ $one == 127.0.0.1:9[45]?? && $two == 127.0.0.1:9[45]?? && $one != "$two" ]]
	until_so 10 prints "${name[1]} $one ${name[2]} $two " eval \
		"get $one/targets | jq -j '.[] | .labels.instance, \" \", .targets[0], \" \"'"
	mesh_on 1 cell -q call "greeter@${name[2]}" Greet '{"name": "a"}' >/dev/null
	until_so 10 eval "get $two/metrics | grep -q 'caller=\"outside@${name[1]}\",status=\"OK\"} 1$'"
	until_so 10 eval "get $one/metrics | grep -q '^cell_link_rtt_seconds{.*peer=\"${name[2]}\"'"
	[ "$(mesh_on 1 cell telemetry metrics --json --node "${name[2]}" | jq -r .node)" = "${name[2]}" ]
	run ! mesh_on 2 cell telemetry metrics --node "${name[1]}"
	[[ $output == *"observers = ${name[2]}"* ]]
	run -0 mesh_on 1 cell telemetry
	[[ $output == *"http://$one/targets"* && $output == *"/alerts.yml"* ]]
}

@test "node.conf refuses what is no address" {
	node_start
	echo 'metrics = localhost' >>"$CELL_RUNDIR/node.conf"
	run ! cell doctor
	[[ $output == *"metrics must be auto, off, or an address"* ]]
}

@test "telemetry is unhealthy if the address in node.conf is taken" {
	local taken
	mesh_start 1 "metrics = 127.0.0.1:0"
	taken=$(mesh_on 1 address)
	mesh_up 2 "metrics = $taken"
	until_so 10 eval "mesh_on 2 cell health telemetry | grep -q 'unhealthy.*cannot listen on $taken'"
	mesh_down 1
	mesh_on 2 cell retire telemetry
	mesh_on 2 cell run telemetry
	mesh_on 2 cell health telemetry
	get "$taken/metrics" >/dev/null
}
