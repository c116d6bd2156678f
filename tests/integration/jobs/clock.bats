#!/usr/bin/env bats
# Schedules, retries and waits after a clock was wrong.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/clock"

setup_file() {
	node_start
	shop_build ticking -DTICK
	SHOP_EDIT='s/retries = 2, backoff = "10ms", parallel/backoff = "5s", parallel/' shop_build patient
	node_stop
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	clock_start
}
teardown() { if [ -n "${home[1]:-}" ]; then replicas_stop; else node_stop; fi && clock_stop; }

# has_ticked SINCE: a run is done whose time is in the hour after these seconds
has_ticked() {
	cell jobs list --json --state 'done' shop/tick |
		jq -e --argjson since "$1" 'any(.runs[].id | fromdate; . > $since and . < $since + 3600)' >/dev/null
}

@test "a schedule follows a clock that is set back" {
	node_start
	clock_set +8h jobs
	shop_run ticking
	until_so 60 has_ticked $((EPOCHSECONDS + 8 * 3600))
	switch broken
	run -1 cell jobs run --wait shop/report
	switch mended
	clock_set +0 jobs
	until_so 60 has_ticked "$EPOCHSECONDS"
	cell jobs run --wait shop/report
	until_so 60 is_healthy
}

@test "a task's retry follows a clock that is set back, also behind many tasks with a delay" {
	node_start
	shop_run patient
	clock_set +8h jobs
	start mail 1 fail
	until_so 60 prints true field mail 1 '.state == "waiting" and .attempts > 0'
	cell -q disable jobs
	until_so 60 prints '' node_pids jobs
	clock_set +0 jobs
	# The check reads them in slices of 256.
	for id in $(seq 2 301); do post "$id" 2h; done
	switch mended
	cell -q enable jobs
	reaches mail 1 'done'
	[ "$(field mail mail-2 .state)" = waiting ]
}

# post ID DELAY
post() { cell -q call shop post "{\"id\": $1, \"mode\": \"plain\", \"delay\": \"$2\"}" >/dev/null; }

# is_due_in JOB ID MIN MAX: seconds from now
is_due_in() { [ "$(field "$1" "$2" ".due_us / 1e6 - $EPOCHSECONDS | . >= $3 and . <= $4")" = true ]; }

# jobs_again HOURS: a test's clock wakes no timer, so the cell starts anew with that clock
jobs_again() {
	cell -q disable jobs
	until_so 60 prints '' node_pids jobs
	clock_set "$1"
	cell -q enable jobs
}

@test "delays, sleeps and timeouts from a clock that was ahead last as long as they should" {
	node_start
	shop_run patient
	start fulfil 5 await
	waits 5 'signal approve'
	clock_set +8h
	post 1 6s
	start fulfil 2 sleep 6s
	start fulfil 3 timeout 6s
	waits 2 'sleep cool-off'
	waits 3 'signal approve'
	post 4 2h
	cell -q disable jobs
	until_so 60 prints '' node_pids jobs
	cell call shop approve '{"id": "5"}'
	began=$SECONDS
	jobs_again +0
	reaches fulfil 5 'done'
	reaches mail mail-1 'done'
	((SECONDS - began >= 5))
	reaches fulfil 2 'done'
	reaches fulfil 3 failed
	[ "$(field mail mail-4 .state)" = waiting ]
}

@test "a clock that is behind for a moment shortens no delay" {
	node_start
	shop_run patient
	post 1 2h
	start fulfil 2 sleep 2h
	waits 2 'sleep cool-off'
	post 3 8s
	jobs_again -240h
	reaches mail mail-3 'done'
	jobs_again +0
	is_due_in mail mail-1 7000 7200
	is_due_in fulfil 2 7000 7200
}

@test "a clock that is far behind for long, and is mended while the cell is down, ends no wait early" {
	node_start
	shop_run patient
	began=$SECONDS
	post 1 40s
	jobs_again -240h
	# This one is the timer of the test.
	post 2 24s
	reaches mail mail-2 'done'
	jobs_again +0
	reaches mail mail-1 'done'
	((SECONDS - began >= 39))
}

@test "health tells of a run that waits too long for its turn" {
	node_start
	shop_run patient
	for id in 1 2 3; do start mail $id hold; done
	until_so 60 prints 2,1 counted mail '[.running, .waiting] | @csv'
	is_healthy
	clock_set +1h
	# A test's clock wakes no timer, but a run of another job does.
	start brief 4 plain
	until_so 60 health_says 'a run of shop/mail has waited for its turn for over 15 minutes'
	advice 'cell jobs list'
	cell jobs cancel shop/mail 3
	until_so 60 is_healthy
}

any_has_ticked() { mesh_on 1 has_ticked "$1" || mesh_on 2 has_ticked "$1"; }

@test "in a mesh, health names the node that is ahead, and all go on when it is right or gone" {
	replicas_start 1 2
	mesh_on 2 clock_set +8h jobs
	for node in 2 1; do dir=${home[node]} mesh_on $node shop_run ticking; done
	until_so 60 mesh_on 1 health_says "node node2-$$ has started shop/tick"
	mesh_on 2 clock_set +0 jobs
	until_so 60 any_has_ticked "$EPOCHSECONDS"
	until_so 60 mesh_on 1 is_healthy
	mesh_on 2 clock_set +8h jobs
	until_so 60 mesh_on 1 health_says "node node2-$$ has started shop/tick"
	mesh_on 2 cell jobs forget shop
	until_so 60 mesh_on 1 has_ticked "$EPOCHSECONDS"
	until_so 60 mesh_on 1 is_healthy
	# No due time has run on both nodes.
	times=$(for node in 1 2; do mesh_on $node cell db sql --csv --store shop 'SELECT what FROM tally'; done | grep Z)
	[ -z "$(sort <<<"$times" | uniq -d)" ]
}
