#!/usr/bin/env bats
# Calls follow the instances of a deployed cell, and an instance tells how busy it is.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/placer"

setup() { placer_start; }
teardown() {
	callers_end || true
	node_stop
}

# p99_ms INSTANCE HISTOGRAM: the lower edge of its bucket
p99_ms() {
	load_of "$1" ".$2.counts[]" | awk '{ n[NR - 1] = $1; all += $1 }
		END { for (i = 0; (seen += n[i]) < all * 0.99; i++); print int(2 ^ (i / 4) / 1e6) }'
}
is_in_flight() { [ "$(load_of "$1" .inFlight)" -ge "$2" ]; }
has_old_call() { [ "$(load_of "$1" .oldestMs)" -ge 150 ]; }
statuses_are() { [ "$(load_of "$1" '.calls | join(" ")')" = "$2" ]; }

@test "connected clients move to new instances; no call is lost, and nothing leaks or is logged" {
	printf '[quota owner]\nconnections = 40\n' >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	tally 1
	deploy "" 1
	one=$(spawn 1) two=$(spawn 1) three=$(spawn 1)
	pids=("$core" "$(pid_of "$one")" "$(pid_of "$two")" "$(pid_of "$three")")
	before=$(descriptors "${pids[@]}")
	prefer "here$$/$one"
	tally_callers
	until_so 20 was_asked 3
	prefer "here$$/"{"$one","$two","$three"}
	until_so 20 has_served "$one" 100
	[ "$(asked)" -eq 3 ]

	logged=$(cat "$dir/log" "$CELL_RUNDIR"/log/*)
	deploy '"shed_ms": 5' 1
	until_so 60 was_asked 300
	has_served "$two" 50
	has_served "$three" 50
	[ "$(cat "$dir/log" "$CELL_RUNDIR"/log/*)" = "$logged" ]

	# The resolver goes on naming an instance that is gone, and then dies itself.
	cell -q retire hello --instance "$two"
	until_so 60 was_asked $(($(asked) + 20))
	node_kill placer
	until_so 60 was_asked 20
	callers_end
	[ "$(stat -c %s "$CELL_STATEDIR/hello/marks")" -eq "$answered" ]
	until_so 10 have_at_most "$before" "${pids[@]:0:2}" "${pids[3]}"
	[ "$(cell ps --json hello | jq '[.instances[].connections] | add')" -eq 0 ]
}

@test "only a call sheds, and only a connection that named no place; streams go on" {
	bundle 1 trial_cell
	deploy '"shed_ms": 20' 1
	spawn 1
	/usr/bin/python3 -B "$CELL_TOP/tests/lib/shed_callers.py" rules "here$$"
}

@test "a client that is near its quota is not shed" {
	printf '[quota owner]\nconnections = 40\n' >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	tally 1
	deploy '"shed_ms": 1' 1
	one=$(spawn 1)
	for _ in {1..30}; do
		caller_begin steady_caller "hello@here$$" cell.tally.v1.Tally/Add "" 1 300
	done
	has_clients() { [ "$(cell ps --json hello | jq '.instances[0].connections')" -ge 30 ]; }
	until_so 30 has_clients
	caller_begin steady_caller hello cell.tally.v1.Tally/Add "" 1 1
	until_so 30 was_asked 1
	until_so 30 has_served "$one" $(($(load_of "$one" '.calls[0]') + 200))
	callers_end
	[ "$(asked)" -eq 1 ]
}

@test "the first call waits while the resolver has no answer yet" {
	tally 1
	deploy "" 1
	resolver_fails 4
	cell call hello Add >"$dir/reply" 3>&- &
	until_so 20 was_asked 3
	prefer "here$$/$(spawn 1)"
	wait $!
	[ "$(jq -r .label "$dir/reply")" = v1 ]
}

@test "an instance counts its calls by the status that their callers see" {
	bundle 1 trial_cell
	deploy "" 1
	one=$(spawn 1)
	cell call hello Once
	run ! cell call hello Fail '{"status": -1003}'
	run ! cell call hello Fail '{"status": -1013}'
	run ! cell call -t 2s hello Sleep '{"ms": 60000}'
	run ! steady_caller hello no.Such/Method "" 1 0 "$dir/never"
	until_so 10 statuses_are "$one" "1 0 0 1 1 0 0 0 0 0 0 0 1 1 0 0 0"

	cell call hello Sleep '{"ms": 60000}' 3>&- &
	until_so 20 has_old_call "$one"
	[ "$(load_of "$one" '"\(.inFlight) \(.healthy)"')" = "1 true" ]
	kill $!
	until_so 10 statuses_are "$one" "1 1 0 1 1 0 0 0 0 0 0 0 1 1 0 0 0"
}

@test "the wait before the handler shows when 20 callers share an instance" {
	compute=$'\n\acompute'
	bundle 1 trial_cell
	deploy "" 1
	one=$(spawn 1) two=$(spawn 1)
	prefer "here$$/$one"
	for _ in {1..20}; do
		caller_begin steady_caller hello cell.trial.v1.Trial/Echo "$compute" 1 0
	done
	until_so 20 was_asked 20
	prefer "here$$/$two"
	caller_begin steady_caller hello cell.trial.v1.Trial/Echo "$compute" 20 0
	for instance in "$one" "$two"; do
		until_so 30 has_served "$instance" 300
		until_so 30 is_in_flight "$instance" 10
	done
	callers_end
	for instance in "$one" "$two"; do
		echo "handler $(p99_ms "$instance" handler) ms, response $(p99_ms "$instance" response) ms"
		[ "$(p99_ms "$instance" response)" -ge 28 ]
	done
}

@test "under cell-host, the figures have the program's health, and come while it hangs" {
	script_bundle 1
	deploy "" 1
	one=$(spawn 1)
	cell call hello Do '{"text": "set ill no disk"}'
	is_ill() { [ "$(load_of "$one" '"\(.calls[0]) \(.healthy) \(.reason)"')" = "1 false no disk" ]; }
	until_so 20 is_ill
	program=$(pgrep -P "$(pid_of "$one")")
	kill -STOP "$program"
	cell call hello Echo 3>&- &
	until_so 20 has_old_call "$one"
	kill -CONT "$program"
	wait $!
	[ "$(p99_ms "$one" response)" -ge 100 ]
}
