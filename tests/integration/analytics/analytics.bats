#!/usr/bin/env bats
# Counts of events: analytics-macros(7), cell-analytics(1).

load story

setup() { node_start; }
teardown() { node_stop; }

@test "each commit has one event, in either order of the attributes" {
	club_start
	for method in leave join walk look; do
		run -2 cell call club $method '{"fails": true}'
	done
	printf '%s\n' leave join leave join leave join look | xargs -P 7 -I % cell call club % '{}'
	cell call -k once club walk '{}'
	cell call -k once club walk '{}'
	until_so 60 prints 1 count_of step
	cell analytics flush
	[ "$(count_of left) $(count_of joined) $(count_of looked) $(count_of step)" = '3 3 1 1' ]
	[ "$(cell analytics --json | jq -r '.counts[0].program')" = club ]
	cell health

	cell disable analytics
	cell call club leave '{}'
	cell call club look '{}'
	cell enable analytics
	until_so 60 prints 2 count_of looked
	until_so 60 prints 4 count_of left
}

@test "a look creates nothing, and a repeat counts once on its own day" {
	cell analytics
	cell analytics mixpanel | grep -F '(off)'
	[[ $(cell db tables 2>&1; cell stream topics 2>&1) != *cell?analytics* ]]
	events_put seen 0 10
	events_put seen 5 15
	events_put seen 20 23 $((5 * 86400))
	cell analytics flush
	cell stream seek cell-analytics counts start
	cell analytics flush
	[ "$(count_of seen) $(count_of --days 3)" = '18 15' ]
	run -2 events_put '=1+1' 0 1
	[[ $output == *'events[0]: a name begins with a letter'* ]]
}

@test "counts and settings of format 1 are read" {
	gunzip <"$CELL_TOP/tests/formats/analytics-1.gz" >"$BATS_TEST_TMPDIR/backup"
	cell db -q restore "$BATS_TEST_TMPDIR/backup"
	[ "$(count_of --days 36500 seen)" = 3 ]
	cell analytics mixpanel
}
