#!/usr/bin/env bats
# A run owes the step that a crash has cut.
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() {
	local patient='s/retries = 1/retries = 3, backoff = "1h"/'
	node_start
	SHOP_SOURCE=cancel.c SHOP_EDIT=$patient shop_build patient
	SHOP_SOURCE=cancel.c SHOP_EDIT="$patient; s/err = charge(call, in)/err = ship(call, in) ?: charge(call, in)/" \
		shop_build reordered
	SHOP_SOURCE=cancel.c SHOP_EDIT="$patient; s/ charge(/ bill(/" shop_build renamed
	SHOP_SOURCE=cancel.c SHOP_EDIT="$patient; s/err = charge(call, in)/err = charge(call, \\&(struct order){ 7, \"charge\", \"\" })/" \
		shop_build other_input
	SHOP_SOURCE=cancel.c SHOP_EDIT="$patient; s/err = charge(call, in)/err = linger(call) ?: charge(call, in)/" \
		shop_build slow_start
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	shop_run patient
}
teardown() { node_stop; }

# cut_in_charge ID VERSION: the run then waits for a retry, and no step lingers
cut_in_charge() {
	cell -q db delete shop/tally open 2>/dev/null || true
	cell -q db delete shop/tally begun 2>/dev/null || true
	start fulfil "$1" charge
	until_so 60 prints 1 tally begun
	kill -9 "$(node_pids shop)"
	reaches fulfil "$1" waiting
	cell -q db delete shop/tally begun
	shop_run "$2"
	switch open
}

is_told() { until_so 30 health_says "run '$1' of shop/fulfil: step 'charge' was cut, and got no undo"; }

@test "a transient error and a cancel leave it owed, and a retry needs --force" {
	cut_in_charge 1 patient
	switch busy
	cell jobs retry shop/fulfil 1
	until_so 60 prints "step 'charge': busy" field fulfil 1 .error
	cell jobs cancel shop/fulfil 1
	reaches fulfil 1 cancelled
	is_told 1
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *"needs --force"*"jobs_key()"*"step 'charge'"* ]]
	run -0 cell jobs retry --all --state cancelled shop/fulfil
	[[ $output == *"run '1' needs --force"*'retried 0 runs'* ]]
	[[ $(cell jobs cancel --all --state cancelled shop/fulfil 2>&1) == *'cancelled 0 runs'* ]]
	is_told 1
	cell -q db delete shop/tally busy
	run -0 cell jobs retry --force shop/fulfil 1
	[[ $output == *"run '1' starts anew"*"step 'charge' was cut"* ]]
	reaches fulfil 1 'done'
	until_so 60 is_healthy
}

@test "a permanent error leaves it owed, and health counts such runs before all else" {
	switch broken
	for id in 1 2; do
		cut_in_charge $id patient
		cell jobs retry shop/fulfil $id
		reaches fulfil $id failed
	done
	start fulfil 3 charge
	reaches fulfil 3 failed
	cell jobs cancel --all --state failed shop/fulfil
	until_so 30 health_says '1 of 2 such runs'
	cell -q retire jobs
	reaches fulfil 1 cancelled
	until_so 30 health_says '1 of 2 such runs'
	cell jobs cancel shop/fulfil 2
	is_told 1
	run -0 cell jobs list shop/fulfil
	[[ $output == *"run '1': step 'charge' was cut"* && $output != *"run '2'"* ]]
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

@test "no other step runs in its place after a cancel" {
	cut_in_charge 1 reordered
	cell jobs cancel shop/fulfil 1
	reaches fulfil 1 cancelled
	is_told 1
	run -3 cell db get shop/tally begun
}

@test "it is paid after another step, without a finding" {
	cut_in_charge 1 reordered
	cell jobs retry shop/fulfil 1
	reaches fulfil 1 'done'
	until_so 60 prints 2 cell db count shop/cell_job_steps
	is_healthy
}

@test "a run that is done without it is named" {
	cut_in_charge 1 renamed
	cell jobs retry shop/fulfil 1
	reaches fulfil 1 'done'
	is_told 1
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

@test "a forced cancel leaves it owed" {
	cut_in_charge 1 patient
	cell jobs cancel --force shop/fulfil 1
	is_told 1
}

@test "a call with another input neither runs after a cancel, nor pays it" {
	cut_in_charge 1 other_input
	cell jobs cancel shop/fulfil 1
	reaches fulfil 1 cancelled
	is_told 1
	run -3 cell db get shop/tally begun
	advice 'cell jobs cancel'

	shop_run patient
	cut_in_charge 2 other_input
	cell jobs retry shop/fulfil 2
	reaches fulfil 2 'done'
	is_told 2
}

@test "a crash before the first step leaves no debt, also after a restart of jobs" {
	shop_run slow_start
	cell -q retire jobs
	cut_in_charge 1 patient
	switch broken
	cell jobs retry shop/fulfil 1
	reaches fulfil 1 failed
	until_so 60 prints 1 cell db count shop/cell_job_steps
	is_healthy
}
