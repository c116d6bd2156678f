#!/usr/bin/env bats
# A real InfluxDB: cell-influx(8). `make check-influx` raises POINTS to a million.
# shellcheck disable=SC2154 # the helpers set variables

load story

setup() {
	node_start
	influxd_start
}
teardown() {
	server_stop
	node_stop
}

n_writes() { grep -c 'POST /write' "$server_home/log"; }

@test "the suite passes on InfluxDB" {
	influxd_use
	suite_run
	[[ $(cell db tables) != *cell_influx_points* ]]
	cell backup "$BATS_TEST_TMPDIR/backup.tar" 2>&1 | grep 'points on the InfluxDB server'
}

@test "the server and the cell are killed under four writers, and each point arrives once" {
	local n=${POINTS:-40000} writers=() i
	influxd_use
	suite_build
	# Each quarter of the points meets a kill.
	for round in 0 1 2 3; do
		before=$(n_writes) || true
		writers=()
		for i in 0 1 2 3; do
			FIRST=$(((4 * round + i) * n / 16)) END=$(((4 * round + i + 1) * n / 16)) STEP=500 ./suite flood 3>&- &
			writers+=($!)
		done
		has_written() { (($(n_writes) > before)); }
		until_so 100 has_written
		server_stop
		influxd_run
		for i in "${writers[@]}"; do
			wait "$i"
		done
		node_kill influx
	done
	until_so 60 cell influx flush
	influxd_ask "SELECT value FROM load WHERE host = 'a \"b\", c'" -H 'Accept: application/csv' |
		tail -n +2 | cut -d , -f 4 | sort -n | cmp - <(seq 0 $((n - 1)))
	[ "$(cell influx --json | jq .refused_batches)" = 0 ]
}

@test "health tells of an outage; then single points go together, and a refused one waits apart" {
	influxd_use
	suite_build
	influxd_post write --data-binary 'theirs value="text"'
	server_stop
	FIRST=0 END=100 STEP=1 ./suite flood
	until_so 60 health_says 'points wait'
	run -4 cell influx read load
	influxd_run
	cell influx flush
	(($(n_writes) < 50))

	server_stop
	point_put ours 1
	point_put theirs 2
	point_put ours 3
	influxd_run
	cell influx flush
	[ "$(values_of ours)" = '3 1' ]
	health_says 'dead letter'
	influxd_ask 'DROP MEASUREMENT theirs'
	cell stream redrive cell-influx influx
	[ "$(values_of theirs)" = 2 ]
	cell health
}

@test "wrong settings are refused, and a changed password loses nothing" {
	PASSWORD=wrong run ! influxd_use
	[[ $output == *401* ]]
	run ! influxd_use missing
	[[ $output == *missing* ]]
	cell influx server | grep -F '(table)'
	influxd_use
	cell -q secret set influx-key --cell influx <<<wrong
	point_put load 1
	until_so 60 health_says 401
	influxd_use
	cell influx flush
	[ "$(values_of load)" = 1 ]
	cell influx server --table
	[ "$(values_of load)" = '' ]
}
