#!/usr/bin/env bats
# A cancel that comes during the last step of a workflow.
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() {
	node_start
	SHOP_SOURCE=cancel.c shop_build plain
	SHOP_SOURCE=cancel.c SHOP_EDIT='s/retries = 1/retries = 0, timeout = "3s"/' shop_build hasty
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	shop_run plain
}
teardown() { node_stop; }

# cancel_in STEP
cancel_in() {
	start fulfil 1 "$1"
	until_so 60 prints 1 tally begun
	run -0 cell jobs cancel shop/fulfil 1
	switch open
}

@test "it holds if that step has an undo" {
	cancel_in charge
	reaches fulfil 1 cancelled
	[ "$(tally refunded)" = 1 ]
}

@test "it comes too late if that step has none, and health says so until it is repeated" {
	cancel_in ship
	[[ $output == *'may still end as done'* ]]
	reaches fulfil 1 'done'
	run -3 cell db get shop/tally refunded
	until_so 60 health_says "run '1' of shop/fulfil is done, because its cancel came too late"
	ended=$(field fulfil 1 .ended_us)
	((ended / 1000000 <= $(date +%s)))
	cell -q retire jobs
	[[ $(cell jobs show shop/fulfil 1) == *'came too late'* ]]
	run -1 cell call shop withdraw '{}'
	cell jobs cancel --all --state 'done' shop/fulfil
	until_so 60 health_says 'came too late'
	advice 'cell jobs cancel'
	until_so 60 is_healthy
	[ "$(field fulfil 1 '"\(.state) \(.ended_us)"')" = "done $ended" ]
	run -1 cell jobs cancel shop/fulfil 1
}

@test "a program that waits after its cancel has been told" {
	start fulfil 1 ship
	until_so 60 prints 1 tally begun
	cell call shop withdraw '{}' 3>&- &
	until_so 60 prints 1 tally cancelled
	switch open
	wait $!
	[ "$(field fulfil 1 '"\(.state) \(.is_cancel_late)"')" = "done false" ]
	until_so 60 is_healthy
}

@test "the cancels of format 5 are read, and an odd id stays out of the advice" {
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-5-late-cancel.json"
	reaches fulfil cut cancelled
	[ "$(tally refunded)" = 1 ]
	# That format does not say which step was cut.
	until_so 60 health_says "run 'cut' of shop/fulfil: its first step was cut"
	advice 'cell jobs cancel'
	until_so 60 health_says 'cell jobs cancel shop/fulfil ID'
	[ "$(field fulfil 'a;b' .ended_us)" = 1700000000000000 ]
	cell jobs cancel shop/fulfil 'a;b'
	until_so 60 is_healthy
}

# crash_in STEP: the program is killed in it, after a cancel
crash_in() {
	start fulfil 1 "$1"
	until_so 60 prints 1 tally begun
	cell jobs cancel shop/fulfil 1
	cell -q db delete shop/tally begun
	kill -9 "$(node_pids shop)"
	shop_run plain
	until_so 60 prints 1 tally begun
	switch open
}

@test "a step that a crash cuts after the cancel is finished, and undone" {
	crash_in charge
	reaches fulfil 1 cancelled
	[ "$(tally refunded)" = 1 ]
}

@test "without an undo, such a step ends the run as done, and health says so" {
	crash_in ship
	until_so 60 health_says 'came too late'
	run -3 cell db get shop/tally refunded
}

@test "a forced cancel warns of the running step" {
	start fulfil 1 ship
	until_so 60 prints 1 tally begun
	run -0 cell jobs cancel -q --force shop/fulfil 1
	[[ $output == *'may still have its effect'* && $output == *'runs no undo'* ]]
	switch open
	until_so 60 prints '' field fulfil 1 '.owes // ""'
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *'needs --force'*"step 'charge' was not undone"* ]]
	run -0 cell jobs retry --all --state cancelled shop/fulfil
	[[ $output == *"run '1' stays cancelled"* ]]
	cell jobs retry --force shop/fulfil 1
	reaches fulfil 1 'done'
}

@test "a step that a crash has cut before the cancel is finished, too" {
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	cell jobs hold shop/fulfil
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	cell jobs cancel shop/fulfil 1
	switch open
	shop_run plain
	cell jobs release shop/fulfil
	reaches fulfil 1 cancelled
	[ "$(tally refunded)" = 1 ]
}

# cut_twice: two crashes in the step use up the retries
cut_twice() {
	for _ in 1 2; do
		until_so 60 prints 1 tally begun
		cell -q db delete shop/tally begun
		kill -9 "$(node_pids shop)"
		shop_run plain
	done
	reaches fulfil 1 paused
}

@test "only a cancel that names a paused run does without its step, and it warns" {
	start fulfil 1 ship
	cut_twice
	cell jobs cancel --all shop/fulfil
	cut_twice
	run -0 cell jobs cancel -q --all shop/fulfil
	[[ $output == *"run '1' stays paused"*'with its id'* ]]
	until_so 60 health_says "a cancel with the run's id"
	[[ $(cell jobs show shop/fulfil 1) == *'cancel    pending'* ]]
	[[ $(cell jobs list shop/fulfil 2>&1) == *"cancel of run '1' is pending"* ]]
	run -1 cell call shop withdraw '{}'
	[ "$(field fulfil 1 .state)" = paused ]
	run -0 cell jobs cancel shop/fulfil 1
	[[ $output == *"step 'ship' was cut"*'undo it by hand'* && $output != *'may still end'* ]]
	reaches fulfil 1 cancelled
	until_so 60 health_says "step 'ship' was cut, and got no undo"
	[[ $(cell jobs show shop/fulfil 1) == *"owes      step 'ship' was cut"* ]]
}

@test "a step that the timeout has cut is finished after a cancel, and undone" {
	shop_run hasty
	start fulfil 1 charge
	reaches fulfil 1 paused
	switch open
	cell jobs cancel --all shop/fulfil
	reaches fulfil 1 cancelled
	[ "$(tally refunded)" = 1 ]
	until_so 60 is_healthy
}

@test "the cuts of format 6 are read" {
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-6/runs.json"
	cell db put shop/cell_job_steps <"$CELL_TOP/tests/formats/jobs-6/steps.json"
	cell -q retire jobs
	reaches fulfil settled cancelled
	until_so 60 health_says "run 'unsettled' of shop/fulfil: its first step was cut"
	advice 'cell jobs cancel'
	until_so 60 health_says "run 'settled' of shop/fulfil: step 'charge' was cut"
	advice 'cell jobs cancel'
	until_so 60 is_healthy
	[ "$(cell db count shop/cell_job_steps)" = 0 ]
}

@test "the tokens of format 7 are read" {
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-7-tokens.json"
	for id in named settled untagged; do reaches fulfil $id cancelled; done
	until_so 60 health_says "run 'untagged' of shop/fulfil: its first step was cut"
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}
