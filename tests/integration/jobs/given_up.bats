#!/usr/bin/env bats
# Only the guilty run is given up, and it stays in view.
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() {
	node_start
	SHOP_SOURCE=given_up.c shop_build plain
	SHOP_SOURCE=given_up.c shop_build fewer -DWITHOUT_JOBS
	SHOP_SOURCE=failing.c shop_build failing
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	cd "$dir" || return
	shop_run plain
}
teardown() { node_stop; }

unfinished() { cell jobs list --json | jq '[.jobs[] | .waiting + .running] | add'; }

@test "a crash uses up only the retries of the run that causes it" {
	for job in ship pack; do cell jobs hold shop/$job; done
	for i in 1 2; do start ship $i slow; done
	start ship 3 crash
	for i in 4 5; do start pack $i slow; done
	cell jobs release shop/pack 3>&- &
	cell jobs release shop/ship
	wait $!
	until_so 120 prints 0 unfinished
	[ "$(counted ship '[.done, .failed] | @csv') $(counted pack '[.done, .failed] | @csv')" = "2,1 2,0" ]
	[ "$(field ship 3 '"\(.state) \(.attempts)"') $(field ship 1 .attempts)" = "failed 2 1" ]
}

@test "a workflow that runs out of retries stays in view, and one that is refused does not" {
	start fulfil 1 broken
	start fulfil 2 body
	for i in 1 2; do reaches fulfil $i failed; done
	start fulfil 3 declined
	reaches fulfil 3 failed
	start fulfil 4 refused
	reaches fulfil 4 failed
	start fulfil 5 timeout
	reaches fulfil 5 failed
	health_says "shop/fulfil has 2 failed runs that ran out of retries, such as '"
	# The others expire.
	until_so 60 prints 2 counted fulfil .failed
	[[ $(advice 'cell jobs list') == *"no printer"* ]]
	cell jobs cancel shop/fulfil 2
	until_so 60 health_says "1 failed run that ran out of retries, such as '1'"
	cell jobs cancel shop/fulfil 1
	until_so 60 is_healthy
}

@test "the failed runs of a job that is gone stay in view" {
	start ship 1 broken
	reaches ship 1 failed
	run -1 cell jobs run --wait shop/report
	run -1 cell jobs run --wait shop/fulfil '{"mode": "declined"}'
	shop_run fewer
	until_so 60 health_says 'shop/ship has 1 failed run, but is no job any more'
	advice 'cell jobs cancel'
	until_so 60 is_healthy
}

watch_health() {
	until [ -e restarted ]; do
		if is_healthy; then touch passed; fi
	done
}

@test "health keeps failing while the program starts again" {
	start ship 1 broken
	until_so 60 health_says 'shop/ship has 1 failed run'
	watch_health 3>&- &
	for i in $(seq 20); do shop_run plain; done
	touch restarted
	wait $!
	[ ! -e passed ]
}

@test "the notes in stored runs are read" {
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-4-notes.json"
	until_so 60 health_says "1 failed run that ran out of retries, such as 'given-up'"
	reaches ship suspect 'done'
	cell jobs cancel shop/fulfil given-up
	until_so 60 is_healthy
}

@test "a workflow without retries is given up, but not for a permanent error" {
	shop_run failing
	start once 1 permanent
	start once 2 timeout
	for i in 1 2; do reaches once $i failed; done
	start once 3 plain
	until_so 60 health_says "shop/once has 1 failed run that ran out of retries, such as '3'"
}
