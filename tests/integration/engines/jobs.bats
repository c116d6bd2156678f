#!/usr/bin/env bats
# Tasks and workflows in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../jobs/shop
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

@test "runs and steps commit with the program's tables, and outlast crashes" {
	SHOP_EDIT=$to_engine shop_build plain
	grep -q "^$database " shop.cell || echo "$database = app macro" >>shop.cell
	shop_run plain
	run ! cell call shop Post '{"id": 1, "mode": "rollback"}'
	cell call shop Post '{"id": 2, "delay": "1h"}'
	cell call shop Post '{"id": 3, "delay": "50ms"}'
	reaches mail mail-3 'done'
	[ "$(counted mail '[.waiting, .done] | @csv')" = 1,1 ]

	start fulfil 4 crash 50ms
	reaches fulfil 4 'done'
	[ "$(field fulfil 4 '[.steps[].name] | join(" ")')" = "charge reserve cool-off ship" ]
	run ! cell call shop Buy '{"id": 5, "mode": "refused"}'
	[[ $output == *"no such street"* ]]
	start fulfil 6 await
	waits 6 "signal approve"
	engine_crash_cell
	cell call shop Approve '{"id": "6"}'
	reaches fulfil 6 'done'
	[ "$(counted fulfil '[.done, .failed] | @csv')" = 2,1 ]
	[ "$database" = celldb ] || [[ $(cell "$database" status --json) == *cell_jobs* ]]
}
