#!/usr/bin/env bats
# Many workflows. `make check-workflows` sets the variables to the full sizes.
# shellcheck disable=SC2154 # the helpers set them

load shop

setup() {
	skip_if_sanitized
	node_start
	load_run
}

teardown() { node_stop; }

quietly() { "$@" >/dev/null 2>&1; }
is_up() { local said; said=$(cell run "$1" 2>&1) || [[ $said == *"limit of instances"* ]]; }
feed() { cell call --timeout 10m load Feed "{\"kind\": \"$1\", \"from\": $2, \"n\": $3, \"sleep\": \"${4:-}\"}"; }

@test "workflows of five steps finish under kills, and no stored step runs again" {
	local n=${WORKFLOWS:-40} kills=${KILLS:-7} kill victim from=0 to
	local victims=(load jobs celldb "load jobs" "load celldb" "jobs celldb" "load jobs celldb")
	for ((kill = 1; kill <= kills; kill++)); do
		to=$((n * kill / kills))
		until_so 60 quietly feed checked $from $((to - from))
		from=$to
		# Somewhere within the steps.
		sleep "0.0$((RANDOM % 10))"
		# shellcheck disable=SC2086 # words
		until_so 60 quietly node_kill ${victims[kill % 7]}
		# The node would wait longer each time.
		for victim in celldb jobs load; do
			[[ ${victims[kill % 7]} != *$victim* ]] || until_so 60 is_up $victim
		done
	done
	until_so 100 prints "$n" counted checked .done || { cell jobs list load/checked; false; }
	run -0 cell call load Sum
	echo "# $kills kills: $output" >&3
	[ "$(jq -r '"\(.right) \(.repeats // 0)"' <<<"$output")" = "$n 0" ]
	((kills < 50)) || [ "$(jq -r .replays <<<"$output")" -gt $((kills / 4)) ]
}

all_sleep() { [ "$(cell db count load/cell_job_steps)" = "$1" ] && prints 0 counted sleeper .running; }

@test "sleeping workflows wake neither jobs, celldb nor the program, until one is due" {
	local n=${SLEEPERS:-300} pids
	feed sleeper 0 "$n" 30d
	until_so 600 all_sleep "$n"
	# shellcheck disable=SC2207 # numbers
	pids=($(node_pids jobs) $(node_pids celldb) $(node_pids load))
	[ ${#pids[@]} = 3 ]
	until_so 90 stays_asleep
	feed sleeper 0 1 1s
	cell -q retire load
	until_so 60 prints 1 counted sleeper .done
	[ "$(counted sleeper .waiting)" = "$n" ]
}
