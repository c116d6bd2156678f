#!/usr/bin/env bats
# Points in the table: influx-macros(7), cell-influx(1).

load story

setup() { node_start; }
teardown() { node_stop; }

@test "the suite passes on the table" {
	suite_run
	./suite leases
	cell influx drop load
	run -3 cell influx read load
	point_put load 5
	cell influx flush
	[ "$(values_of load)" = 5 ]
}

@test "a look creates nothing, rows expire, and mistakes are named" {
	cell influx
	cell influx server | grep -F '(table)'
	[[ $(cell db tables 2>&1; cell stream topics 2>&1) != *cell?influx* ]]
	point_put brief 1 3
	point_put brief 2
	cell influx flush
	until_so 60 prints 2 values_of brief
	cell call influx write "$(jq -n --arg now "$(date +%s%N)" \
		'{measurement: "wide", points: [{time_ns: $now, fields: [range(128) | {name: "f.\(.)_ms", number: -.}]}]}')"
	cell influx flush
	[[ $(cell influx read wide) == *f.127_ms*-127 ]]
	run -2 cell influx read brief hots=a
	[[ $output == *"no tag 'hots'"* ]]
	run -2 cell influx read brief --from yesterday
	run -2 point_put 'a b' 1
	run -2 cell influx server http://ada:sesame@127.0.0.1 --database a
	[[ $output != *sesame* ]]
}

@test "points and measurements of format 1 are read" {
	gunzip <"$CELL_TOP/tests/formats/influx-1.gz" >"$BATS_TEST_TMPDIR/backup"
	cell db -q restore "$BATS_TEST_TMPDIR/backup"
	[ "$(cell influx read load host=one --json | jq '.points[].value')" = 1.5 ]
}
