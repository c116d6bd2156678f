#!/usr/bin/env bats
# Tasks, schedules and workflows on one node: jobs-macros(7), cell-jobs(1).
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() {
	node_start
	shop_build plain
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	shop_run plain
}

teardown() { node_stop; }

@test "a task commits with its transaction, waits for its delay, and is unique" {
	run ! cell call shop Post '{"id": 1, "mode": "rollback"}'
	run -2 cell call shop Post '{"id": 1, "delay": "soon"}'
	[[ $output == *'"soon" is no duration'* ]]
	cell call shop Post '{"id": 2, "delay": "1h"}'
	cell call shop Post '{"id": 2}'
	cell call shop Post '{"id": 3, "delay": "50ms"}'
	reaches mail mail-3 'done'
	[ "$(diary 3)" = "post mail" ]
	[ "$(diary 2)" = "post post" ]
	[ "$(counted mail '[.waiting, .done] | @csv')" = 1,1 ]
	cell call shop Post '{"id": 3}'
	until_so 60 prints "post mail post mail" diary 3
	run -2 cell jobs run shop/mail '{"id": 2}'
	[[ $output == *'unique = "mail-{id}"'*--id* ]]
	run -3 cell jobs run mail
	[[ $output == *"did you mean 'shop/mail'"* ]]
	run ! cell call shop Mail '{"id": 4}'
	[[ $output == *"only the cell jobs calls"* ]]
}

@test "a task that fails is retried, then health names it, and retry mends it" {
	start mail 1 fail
	reaches mail 1 failed
	[ "$(diary 1)" = "mail mail mail" ]
	[ "$(field mail 1 '.status + " " + .input.mode')" = "NOT_FOUND fail" ]
	until_so 60 health_says "shop/mail has 1 failed run"
	[[ $(advice 'cell jobs list') == *"mailbox"* ]]
	switch mended
	cell jobs retry --all shop/mail
	reaches mail 1 'done'
	until_so 60 is_healthy
}

@test "a workflow outlasts a crash and a sleep, and no stored step runs again" {
	start fulfil 1 crash 50ms
	reaches fulfil 1 'done'
	[ "$(diary 1)" = "charge reserve ship ship" ]
	[ "$(field fulfil 1 '[.steps[].name] | join(" ")')" = "charge reserve cool-off ship" ]
	# The same id starts nothing, and gets the stored result.
	[ "$(cell call shop Buy '{"id": 1}' | jq -r .number)" = 101 ]
	[ "$(cell call shop Buy '{"id": 2, "mode": "flaky"}' | jq -r .number)" = 102 ]
	[ "$(diary 2)" = "charge reserve ship ship ship" ]
}

@test "a workflow that fails or is cancelled undoes its steps, the last one first" {
	run ! cell call shop Buy '{"id": 1, "mode": "refused"}'
	[[ $output == *"FAILED_PRECONDITION"*"no such street"* ]]
	[ "$(diary 1)" = "charge reserve ship release refund" ]
	run ! cell call shop Buy '{"id": 2, "mode": "away"}'
	[ "$(diary 2)" = "charge reserve ship ship ship release refund" ]
	start fulfil 3 sleep 30d
	waits 3 "sleep cool-off"
	cell call shop Drop '{"id": "3"}'
	reaches fulfil 3 cancelled
	[ "$(diary 3)" = "charge reserve release refund" ]
	until_so 60 health_says "1 failed run that ran out of retries, such as '2'"
	cell jobs cancel shop/fulfil 2
	until_so 60 is_healthy
}
