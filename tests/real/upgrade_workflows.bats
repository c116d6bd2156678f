#!/usr/bin/env bats
# `make check-upgrade`: a workflow of a program that the release in $RELEASED has built.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/jobs/shop"
load "$CELL_TOP/tests/lib/replicas"
load programs

export SHOP_SOURCE=cancel.c
ask='s/^.*jobs::workflow/[[jobs::step]] static int ask(struct cell_call *call) { return mark(call, "asked"); }\n&/'
ask_first="$ask; s/err = charge(call, in)/err = ask(call) ?: charge(call, in)/"
patient='s/retries = 1/retries = 3, backoff = "1h"/'
raft='s/db::table/&(replicate = "raft")/'
rename='s/ charge(/ bill(/'
rest='jobs_await(call, "rest", NULL, NULL)'

released_build() {
	local -x PATH=$RELEASED/bin:$PATH CELL_BUILD=$RELEASED
	node_start
	SHOP_SOURCE=failing.c shop_build failing
	shop_build cancel
	SHOP_EDIT='s/retries = 1/retries = 0/' shop_build once
	SHOP_EDIT='s/return mark(call, "refunded")/return linger(call)/
		s/return ship(call, in)/return jobs_sleep(call, "rest", "1h")/' shop_build undoing
	SHOP_EDIT=$ask_first shop_build added
	SHOP_EDIT="$ask; s/err = charge(call, in)/err = charge(call, in) ?: ask(call)/" shop_build asks_later
	SHOP_EDIT=$patient shop_build patient
	SHOP_EDIT="$patient; $rename" shop_build renamed
	SHOP_EDIT="$patient; s/err = charge(call, in)/err = $rest ?: charge(call, in)/" shop_build rests_first
	SHOP_EDIT="$patient; s/err = charge(call, in)/& ?: $rest/" shop_build rests_later
	SHOP_EDIT=$raft shop_build raft
	SHOP_EDIT="$raft; $rename" shop_build raft_renamed
	node_stop
}

setup_file() {
	released_build
	node_start
	SHOP_EDIT=$ask_first shop_build rebuilt
	node_stop
}

setup() { node_start; }
teardown() { if [ -n "${has_mesh:-}" ]; then replicas_stop; else node_stop; fi; }

@test "it is in health when it had no retry, but not after a timeout" {
	shop_run failing
	start once 1 timeout
	reaches once 1 failed
	start once 2 plain
	until_so 60 health_says "shop/once has 1 failed run that ran out of retries, such as '2'"
}

@test "it is in health when its undo needed another attempt" {
	shop_run failing
	start undone 1 plain
	until_so 60 health_says "shop/undone has 1 failed run that ran out of retries"
}

@test "it is in health when it is done in spite of a cancel" {
	shop_run cancel
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	cell jobs cancel shop/fulfil 1
	switch open
	until_so 60 health_says 'came too late'
}

# begin_in STEP
begin_in() {
	shop_run cancel
	start fulfil 1 "$1"
	until_so 60 prints 1 tally begun
}

crash() {
	cell -q db delete shop/tally begun
	kill -9 "$(node_pids shop)"
	shop_run cancel
}

# is_told STEP: health names it until its advice is followed
is_told() {
	reaches fulfil 1 cancelled
	until_so 30 health_says "run '1' of shop/fulfil: $1 was cut, and got no undo"
	cell -q retire jobs
	[[ $(cell jobs show shop/fulfil 1) == *'got no undo'* ]]
	until_so 60 health_says 'got no undo'
	[[ $(advice 'cell jobs cancel' 2>&1) == *'got no undo'* ]]
	until_so 60 is_healthy
}

@test "it is in health when a crash cuts its first step after a cancel" {
	begin_in charge
	cell jobs cancel shop/fulfil 1
	crash
	is_told 'its first step'
}

@test "it is in health when a crash has cut a later step before a cancel of all" {
	begin_in ship
	cell jobs hold shop/fulfil
	crash
	reaches fulfil 1 waiting
	cell jobs cancel --all shop/fulfil
	cell jobs release shop/fulfil
	is_told "the step after 'charge'"
	[ "$(tally refunded)" = 1 ]
}

@test "it is in health when a crash cuts a step after the program's own cancel" {
	begin_in ship
	cell call shop withdraw '{}' 3>&- &
	until_so 60 prints 1 tally cancelled
	crash
	is_told "the step after 'charge'"
}

@test "it is in health when its cut step had no retry, and all are cancelled" {
	shop_run once
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 paused
	shop_run once
	cell jobs cancel --all shop/fulfil
	is_told 'its first step'
}

@test "it is not in health when its cut step has run again" {
	begin_in charge
	crash
	until_so 60 prints 1 tally begun
	switch open
	reaches fulfil 1 'done'
	until_so 60 prints 1 cell db count shop/cell_job_steps
	is_healthy
}

@test "it is not in health when a crash cuts only an undo" {
	shop_run undoing
	start fulfil 1 ship
	waits 1 'sleep rest'
	cell jobs cancel shop/fulfil 1
	until_so 60 prints failure field fulfil 1 '.steps[-1].kind'
	kill -9 "$(node_pids shop)"
	switch open
	shop_run undoing
	reaches fulfil 1 cancelled
	[ "$(field fulfil 1 '"\(.has_dropped_step) \(.steps[-1].kind)"')" = 'false undo' ]
}

@test "a retry needs --force after a forced cancel in its first step" {
	begin_in charge
	cell jobs cancel --force shop/fulfil 1
	switch open
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *'needs --force'* ]]
}

# rerun_as VERSION SWITCH: the step "charge" is cut, and then fails
rerun_as() {
	begin_in charge
	cell jobs hold shop/fulfil
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	shop_run "$1"
	switch open
	switch "$2"
	cell jobs release shop/fulfil
	reaches fulfil 1 failed
	until_so 30 health_says "run '1' of shop/fulfil: its first step was cut"
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

@test "it is in health when its cut step then fails for good" { rerun_as cancel broken; }
@test "it is in health when its cut step then uses up the retries" { rerun_as cancel busy; }
@test "it is in health when another step has succeeded in its place" { rerun_as added broken; }

# reordered_as VERSION: the step "ask" succeeds in the place of the cut "charge", which then fails
reordered_as() {
	shop_run asks_later
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	cell jobs hold shop/fulfil
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	shop_run "$1"
	switch open
	switch broken
	cell jobs release shop/fulfil
	reaches fulfil 1 failed
}

is_named() { until_so 30 health_says "run '1' of shop/fulfil: ${1:-}"; }

@test "it is in health when a version with the same steps has put another in its place" {
	reordered_as added
	is_named 'its first step was cut, and it is not known whether it ran again'
}

@test "it is in health when the deploy that rebuilds it has put another step in its place" {
	reordered_as rebuilt
	is_named
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

# The rebuilt instance has started last, so jobs first takes the other one for a rebuilt one.
@test "it is in health when it is cut after a rebuilt instance has come and gone" {
	shop_run asks_later
	cp --remove-destination "$BATS_FILE_TMPDIR/rebuilt/shop" "$dir/shop"
	newer=$(cell run --new --json "$dir/shop" | jq -r .instance)
	cell -q retire --instance "$newer" shop
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	[ "$(field fulfil 1 .attempts) $(counted fulfil .failures)" = '1 0' ]
	cell jobs hold shop/fulfil
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	cell jobs cancel --force shop/fulfil 1
	is_named
}

@test "it is in health when its node is lost, and another node has renamed the cut step" {
	node_stop
	has_mesh=yes
	replicas_start 3 3
	dir=${home[3]} mesh_on 3 shop_run raft
	mesh_on 3 start fulfil 1 charge
	until_so 60 prints 1 mesh_on 3 tally begun
	mesh_kill 3
	dir=${home[1]} until_so 60 mesh_on 1 shop_run raft_renamed
	until_so 60 mesh_on 1 switch open
	mesh_on 1 reaches fulfil 1 'done'
	mesh_on 1 is_named
}

# ---- The cell jobs is of that release, too ----

released_node_start() {
	node_stop
	work=$BATS_TEST_TMPDIR
	programs_install 1 "$RELEASED"
	cellcore() { exec "$work/1.usr/bin/cellcore" "$@"; }
	PATH=$RELEASED/bin:$PATH node_start
}

# crash_and_upgrade VERSION: a crash cuts "charge" before the upgrade, and the retry is far off
crash_and_upgrade() {
	until_so 60 prints 1 tally begun
	kill -9 "$(node_pids shop)"
	reaches fulfil 1 waiting
	shop_run "$1"
	switch open
	switch broken
	programs_install 1 "$CELL_BUILD"
	cell -q retire jobs
}

cut_and_upgrade() {
	released_node_start
	shop_run patient
	start fulfil 1 charge
	crash_and_upgrade patient
}

@test "a crash from before the upgrade is in health when a deploy put its step before a wait" {
	released_node_start
	shop_run rests_first
	start fulfil 1 charge
	until_so 60 prints rest field fulfil 1 '.steps[0].name'
	shop_run rests_later
	cell jobs signal shop/fulfil 1 other
	crash_and_upgrade rests_later
	cell jobs cancel shop/fulfil 1
	is_named
}

@test "a crash from before the upgrade is in health after a cancel" {
	cut_and_upgrade
	cell jobs cancel shop/fulfil 1
	is_named
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

@test "a crash from before the upgrade is in health after a forced cancel, and stops a retry" {
	cut_and_upgrade
	cell jobs cancel --all --force shop/fulfil
	is_named
	run -1 cell jobs retry shop/fulfil 1
	[[ $output == *'needs --force'* ]]
}

# retried_as VERSION
retried_as() {
	cut_and_upgrade
	cell -q db delete shop/tally broken
	shop_run "$1"
	cell jobs retry shop/fulfil 1
	reaches fulfil 1 'done'
}

@test "a crash from before the upgrade is in health when its step was renamed" {
	retried_as renamed
	is_named
}

@test "a crash from before the upgrade is not in health when its step has run again" {
	retried_as patient
	until_so 60 prints 1 cell db count shop/cell_job_steps
	is_healthy
}

@test "it is not in health when a step has only returned an error before a cancel" {
	shop_run patient
	switch open
	switch busy
	start fulfil 1 charge
	until_so 60 prints "step 'charge': busy" field fulfil 1 .error
	cell jobs cancel shop/fulfil 1
	reaches fulfil 1 cancelled
	[ "$(cell db count shop/cell_job_steps)" = 0 ]
	is_healthy
}

@test "a step's error from before the upgrade is in health, since it may hide a crash" {
	released_node_start
	shop_run patient
	switch open
	switch busy
	start fulfil 1 charge
	until_so 60 prints "step 'charge': busy" field fulfil 1 .error
	programs_install 1 "$CELL_BUILD"
	cell -q retire jobs
	cell jobs cancel shop/fulfil 1
	is_named
}
