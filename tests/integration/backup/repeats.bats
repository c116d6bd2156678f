#!/usr/bin/env bats
# After a restore with --to, Mixpanel gets the last events again. It must know them as repeats.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh
load ../analytics/story

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	touch fault events
	python3 "$BATS_TEST_DIRNAME/../analytics/mixpanel.py" 2>log 3>&- &
	server=$!
	until_so 60 test -s port
	url=http://127.0.0.1:$(<port)
}
teardown() {
	kill "${server:-}"
	mesh_stop
}

server_new() {
	servers_new "$1"
	mkdir "$CELL_RUNDIR/analytics.cell.d"
	printf '[sandbox]\nhosts = %s\n' "$url" >"$CELL_RUNDIR/analytics.cell.d/host.conf"
}
got() { jq -cs "$1" events; }
shipped_since() { [ "$(jq .last_ms saves/continuous-*.json)" -gt $(($1 + 1000)) ]; }

@test "an event that goes out again has its name, time, user and id, and counts once" {
	server_new 1
	cell -q secret set token --cell analytics <<<sesame
	cell analytics mixpanel "$url" --secret token
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 compgen -G 'saves/continuous-*.json'
	echo 429 >fault
	jq -n --arg time "$(date +%s%6N)" '{events: [{name: "paid", user: "ada", time_us: $time, id: ("0123456789abcdef" | @base64)}]}' |
		cell call analytics track -
	until_so 120 shipped_since "$(date +%s%3N)"
	cell -q backup --every 0
	: >fault
	until_so 120 prints 1 got length
	servers_lose 1

	server_new 2
	cell -q restore --same-mesh --to now saves
	# The first event came after the full backup. Nothing calls analytics here.
	until_so 60 prints 2 got length
	[ "$(got 'unique | length')" = 1 ]
	until_so 60 prints 1 count_of paid
}

waiting() { cell stream lag "$1" --json | jq '[.groups[].lag] | add'; }

@test "a restore resumes influx, and starts no cell whose topic is unused" {
	server_new 1
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 compgen -G 'saves/continuous-*.json'
	jq -n --arg time "$(date +%s%N)" '{measurement: "heat", points: [{time_ns: $time, fields: [{name: "c", number: 20}]}]}' |
		cell call influx write -
	until_so 120 shipped_since "$(date +%s%3N)"
	servers_lose 1

	server_new 2
	cell -q restore --same-mesh --to now saves
	until_so 30 prints 0 waiting cell-influx
	[ "$(cell stream topics --json | jq -r '.topics[].name')" = cell-influx ]
}
