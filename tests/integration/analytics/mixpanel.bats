#!/usr/bin/env bats
# Events for a mock of Mixpanel: cell-analytics(8).

load story

setup() {
	node_start
	mock=$BATS_TEST_TMPDIR
	cd "$mock" || return
	touch fault events
	python3 "$BATS_TEST_DIRNAME/mixpanel.py" 2>log 3>&- &
	server=$!
	until_so 60 test -s port
	url=http://127.0.0.1:$(<port)
	cell -q secret set token --cell analytics <<<sesame
}
teardown() {
	kill "$server"
	node_stop
}

mock_allow() {
	mkdir "$CELL_RUNDIR/analytics.cell.d"
	printf '[sandbox]\nhosts = %s\n' "$url" >"$CELL_RUNDIR/analytics.cell.d/host.conf"
}
got() { jq -cs "$1" "$mock/events"; }

@test "Mixpanel gets the chosen members, and no secret or name of a user" {
	run ! cell analytics mixpanel "$url" --secret token
	[[ $output == *'may not reach'* ]]
	mock_allow
	run ! cell analytics mixpanel "$url" --secret token --user other --project 7
	[[ $output == *'401: wrong login'* ]]
	run -2 cell analytics mixpanel "$url" --secret token --user robot
	cell analytics mixpanel "$url/" --secret token --user robot --project 7
	club_start
	cell -q auth add marker <<<'correct horse battery'
	cell call -a marker club look '{"id": "18446744073709551615", "price": 1.5, "time": 4, "pin": 1, "comment": "marker"}'
	cell call -a marker club look '{}'
	jq -n '{plan: ("\"\n" + "é" * 200), code: "a"}' | cell call club join -
	until_so 60 prints 3 got length
	[ "$(got '.[0].properties | del(.time, .distinct_id, ."\u0024insert_id")')" = \
		'{"fails":false,"id":"18446744073709551615","ip":0,"member_time":4,"price":1.5,"program":"club"}' ]
	[ "$(got '.[1].properties | has("price")')" = false ]
	[ "$(got '.[2].properties | [.plan == "\"\n" + "é" * 126, .code, .count]')" = '[true,"a",1]' ]
	[ "$(got 'map(.properties.distinct_id) | unique | map(length)')" = '[0,32]' ]
	[[ $(got .; cell stream tail --show-secrets cell-analytics) != *marker* ]]
}

@test "events wait in an outage, repeat with their ids, and are refused alone" {
	mock_allow
	cell analytics mixpanel "$url" --secret token
	echo 429 >fault
	events_put many 0 2500
	until_so 60 prints 2500 count_of many
	until_so 60 health_says 'Mixpanel answers 429'
	cell analytics 2>&1 | grep 429
	events_put early 3000 3001 -7200
	events_put many 2500 2510
	echo drop >fault
	cell analytics flush
	[ "$(got 'unique | length')" = 2510 ]
	[ "$(got length)" -gt 2510 ]
	cell stream dead cell-analytics mixpanel >letters 2>&1
	[ "$(grep -c 'were refused' letters)" = 1 ]
	grep "1 of 1 events were refused, such as 'early': bad time" letters
	health_says 'dead letter'
	cell stream redrive --discard cell-analytics mixpanel
	until_so 60 cell health

	cell analytics mixpanel --off
	events_put many 4000 4001
	cell analytics flush
	[ "$(got 'unique | length')" = 2510 ]
}
