#!/usr/bin/env bats
# Cancels and retries that meet a workflow on its way.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/servers"

export SHOP_SOURCE=cancel.c

setup_file() {
	local waits='s/return ship(call, in)/& ?: jobs_await(call, "go", NULL, NULL)/'
	local naps='s/^\tif (err || strcmp/\twhile (!strcmp(in->mode, "nap") \&\& !jobs_sleep(call, "nap", "1ms"))\n\t\tcontinue;\n&/'
	local edit="s/retries = 1/retries = 3, backoff = \"1h\"/; $waits; $naps"
	node_start
	SHOP_EDIT=$edit shop_build patient
	SHOP_EDIT="$edit; s/db::table/&(replicate = \"raft\")/" shop_build raft
	node_stop
}

setup() {
	skip_if_sanitized
	node_start
	shop_run patient
}
teardown() { if [ -n "${has_mesh:-}" ]; then replicas_stop; else node_stop; fi; }

begin_charge() {
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
}

is_told() { until_so 30 health_says "run '1' of shop/fulfil: step 'charge' was cut, and got no undo"; }

@test "a forced cancel leaves the running step owed if its attempt never answers" {
	begin_charge
	cell jobs cancel --force shop/fulfil 1
	kill -9 "$(node_pids shop)"
	is_told
}

@test "a forced cancel leaves no debt once the attempt has answered" {
	begin_charge
	cell jobs cancel --force shop/fulfil 1
	switch open
	until_so 60 prints 1 cell db count shop/cell_job_steps
	until_so 60 is_healthy
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *'needs --force'*"step 'charge' was not undone"* ]]
}

@test "a cancel of all reaches runs that keep changing their state" {
	for round in 1 2 3; do
		for id in 1 2 3 4 5 6 7 8; do start fulfil "$round$id" nap; done
		[ "$(cell jobs cancel --json --all --force shop/fulfil | jq -r .runs)" = 8 ]
		[ "$(counted fulfil .cancelled)" = $((8 * round)) ]
	done
}

@test "a list does not miss a run that keeps changing its state" {
	start fulfil 1 nap
	for _ in $(seq 60); do
		[ "$(counted fulfil '.waiting + .running + .paused')" = 1 ]
	done
}

@test "a retry names the finished steps that it repeats" {
	switch open
	for id in 1 2; do
		start fulfil $id ship
		waits $id 'signal go'
		cell jobs cancel shop/fulfil $id
		reaches fulfil $id cancelled
	done
	[[ $(cell jobs show shop/fulfil 1) == *"repeats finished steps"*"jobs_key(): 'ship'"$'\n'* ]]
	run -0 cell jobs retry -q shop/fulfil 1
	[[ $output == *"repeats finished steps"*"jobs_key(): 'ship'" ]]
	run -0 cell jobs retry -q --all --state cancelled shop/fulfil
	[[ $output == *"jobs_key(): 'ship'" ]]
}

@test "the first cancel of a failed run does not settle its debt for a retry" {
	begin_charge
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	shop_run patient
	switch open
	switch broken
	cell jobs retry shop/fulfil 1
	reaches fulfil 1 failed
	is_told
	advice 'cell jobs cancel'
	until_so 60 is_healthy
	[[ $(field fulfil 1 .owes) == "step 'charge' was cut"* ]]
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *'needs --force'*"step 'charge' was cut"* ]]
	cell jobs cancel shop/fulfil 1
	cell jobs retry shop/fulfil 1
}

@test "a run can be retried after a forced cancel in its wait" {
	switch open
	start fulfil 1 ship
	waits 1 'signal go'
	cell jobs cancel --force shop/fulfil 1
	run -0 cell jobs retry --force shop/fulfil 1
	[[ $output == *"'charge', 'ship'"* ]]
	cell jobs signal shop/fulfil 1 go
	reaches fulfil 1 'done'
}

@test "a pending cancel does not wait for the backoff of a step's error" {
	begin_charge
	cell jobs cancel shop/fulfil 1
	switch busy
	switch open
	reaches fulfil 1 cancelled
	is_healthy
}

@test "an empty list of runs says so" {
	run -0 cell jobs list shop/fulfil
	[[ $output == *'no runs' ]]
}

@test "a step's error under an older cell may hide a cut, so health names the run" {
	jq -c "select(.id == \"untagged\") | .error = \"step 'charge': busy\"" \
		"$CELL_TOP/tests/formats/jobs-7-tokens.json" | cell db put shop/cell_jobs
	reaches fulfil untagged cancelled
	until_so 60 health_says "run 'untagged' of shop/fulfil"
}

@test "the debts of format 8 are read" {
	cell db put shop/cell_job_steps <"$CELL_TOP/tests/formats/jobs-8/steps.json"
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-8/runs.json"
	until_so 60 health_says "run 'abandoned' of shop/fulfil: step 'charge' was cut"
	advice 'cell jobs cancel'
	until_so 60 is_healthy
	run -1 cell jobs retry shop/fulfil kept
	[[ $output == *"step 'charge' was cut"* ]]
}

@test "the advice of health works on a server that lacks the program" {
	node_stop
	has_mesh=yes
	servers_start 3
	dir=${home[3]} mesh_on 3 shop_run raft
	mesh_on 3 begin_charge
	mesh_on 1 cell jobs cancel --force shop/fulfil 1
	kill -9 "$(mesh_on 3 node_pids shop)"
	mesh_on 3 is_told
	[[ $(mesh_on 1 cell jobs list shop/fulfil 2>&1) == *"run '1': step 'charge' was cut"* ]]
	[[ $(mesh_on 1 cell jobs show shop/fulfil 1) == *'got no undo'* ]]
	mesh_on 3 health_says '`cell jobs cancel shop/fulfil 1`'
	mesh_on 1 cell jobs cancel shop/fulfil 1
	until_so 60 mesh_on 3 is_healthy
}
