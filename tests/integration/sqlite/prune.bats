#!/usr/bin/env bats
# The cell prunes its log once a minute. This story waits for that.

load "$CELL_TOP/tests/lib/clock"
load shop

setup() {
	clock_start 5
	shop_setup
}
teardown() { node_stop && clock_stop; }

kept() { [ "$(sql 'SELECT min(at) FROM _cell_changes UNION ALL SELECT min(at) FROM _cell_replies' | xargs)" = "$1" ]; }

@test "old changes and replies are deleted, and a watch from before them fails" {
	build
	./shop add ada
	first=$(sql 'SELECT last FROM _cell_state')
	sql "UPDATE _cell_changes SET made = made - 90000; INSERT INTO _cell_changes
		SELECT NULL, at, made, name, NULL, old, new FROM _cell_changes, generate_series(1, 2500)"
	./shop add bob
	sql 'UPDATE _cell_changes SET made = made - 4000; UPDATE _cell_replies SET made = made - 4000'
	./shop add eve
	until_so 100 kept "$((first + 1)) $((first + 2))"
	[ "$(sql 'SELECT pruned FROM _cell_state')" = "$first" ]
	run ! watch $((first - 1))
	[[ $output == *OUT_OF_RANGE* ]]
	[ "$(./shop | wc -l)" = 3 ]
}
