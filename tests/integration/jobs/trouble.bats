#!/usr/bin/env bats
# Jobs when things go wrong, and new versions of their program.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/postgres"

setup_file() {
	node_start
	shop_build plain
	SHOP_EDIT='/int brief(/,/^}/{s/struct order/struct ticket/; s/is(in, "hold")/*in->id/}' \
		shop_build other
	SHOP_EDIT='s/"0 3 \* \* 1"/&, missed = "all"/' shop_build thorough
	shop_build fewer -DWITHOUT_RESERVE
	SHOP_EDIT='s/int mail(/int letter(/; s/mail_later/letter_later/; s/"approve"/"accept"/' \
		shop_build more -DWITH_WRAP -DTICK
	SHOP_EDIT='/^static bool is(/,$c [[cell::handler]] int ping(struct cell_call *call) { return !call; }' \
		shop_build jobless
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start
	cd "$dir" || return
}

teardown() {
	postgres_stop
	node_stop
}

@test "no more than parallel tasks run, and cancel makes room" {
	shop_run plain
	for i in 1 2 3; do start mail $i hold; done
	until_so 60 prints mail diary 2
	[ "$(counted mail '[.running, .waiting] | @csv')" = 2,1 ]
	cell jobs cancel shop/mail 1
	reaches mail 3 running
	switch open
	reaches mail 3 'done'
	reaches mail 1 cancelled
}

@test "a workflow gets its signals in order, also those that came early" {
	shop_run plain
	start fulfil 1 await
	waits 1 "signal approve"
	cell jobs signal shop/fulfil 1 other
	cell call shop Approve '{"id": "1"}'
	reaches fulfil 1 'done'
	[ "$(tally by-program)" = 1 ]
	run ! cell jobs signal shop/fulfil 1 approve
	cell jobs run shop/fulfil --id 2 --delay 1h '{"id": 2, "mode": "twice"}'
	cell jobs signal shop/fulfil 2 approve first
	cell jobs signal shop/fulfil 2 approve second
	cell jobs retry shop/fulfil 2
	reaches fulfil 2 'done'
	[ "$(tally first) $(tally second)" = "1 1" ]
	run -6 cell call shop Buy '{"id": 3, "mode": "timeout", "delay": "50ms"}'
	[[ $output == *"no signal 'approve' has come in time"* ]]
	[ "$(diary 3)" = "charge reserve release refund" ]
}

@test "a job that crashes its program gives up, and one that takes too long stays until it is cancelled" {
	shop_run plain
	start mail 1 crash
	reaches mail 1 failed
	[ "$(diary 1)" = "mail mail mail" ]
	cell jobs cancel shop/mail 1
	start brief 2 hold
	until_so 60 prints 1 counted brief .failures
	start brief 3 plain
	until_so 60 prints 2,0 counted brief '[.attempts, .done + .running] | @csv'
	[ "$(counted brief .failed)" = 1 ]
	health_says 'shop/brief has 1 failed run'
	cell jobs cancel shop/brief 2
	until_so 60 prints 0 counted brief '.failed + .cancelled'
	until_so 60 is_healthy
}

@test "a workflow pauses after crashes, a failing undo or another input, and retry continues it" {
	shop_run plain
	run -1 timeout 60 cell jobs run --wait shop/fulfil --id 1 '{"id": 1, "mode": "bad-undo"}'
	reaches fulfil 1 paused
	[[ $(field fulfil 1 .error) == "the undo of step 'charge' fails: the bank says no" ]]
	start fulfil 2 drift
	waits 2 "signal approve"
	switch drift
	cell jobs signal shop/fulfil 2 approve
	reaches fulfil 2 paused
	[[ $(field fulfil 2 .error) == "call 1 of step 'charge' has another input"* ]]
	start fulfil 3 poison
	reaches fulfil 3 paused
	until_so 60 health_says "shop/fulfil has 3 paused runs"
	health_says --force
	switch mended
	cell jobs retry --all shop/fulfil
	reaches fulfil 1 failed
	[ "$(diary 1)" = "charge reserve ship release refund" ]
	reaches fulfil 2 'done'
	reaches fulfil 3 'done'
	[ "$(diary 3)" = "charge reserve ship ship ship ship" ]
	until_so 60 is_healthy
	cell jobs retry shop/fulfil 1
	until_so 60 prints "charge reserve ship release refund charge reserve ship release refund" diary 1
}

@test "a new version may add a step and rename a signal, but not remove a step that runs have passed" {
	grep -F 'step charge = order%20->%20receipt' "$BATS_FILE_TMPDIR/plain/.cell/jobs.schema.lock"
	shop_run plain
	for i in 1 2 3; do start fulfil $i await; done
	for i in 1 2 3; do waits $i "signal approve"; done
	cell jobs cancel --force shop/fulfil 3
	run ! shop_run fewer
	[[ $output == *"2 unfinished runs of shop/fulfil have passed step 'reserve', which is gone"*'name = "reserve"'* ]]
	shop_run more
	for i in 1 2; do cell jobs signal shop/fulfil $i accept; done
	for i in 1 2; do reaches fulfil $i 'done'; done
	[ "$(diary 1), $(diary 3)" = "charge reserve wrap ship, charge reserve" ]
	shop_run fewer
}

@test "a job cannot take another request while its runs wait" {
	shop_run plain
	cell jobs run shop/brief --delay 1h '{"id": 1}'
	run ! shop_run other
	[[ $output == *"shop/brief has 1 unfinished run with the request Order, and now takes Ticket"* ]]
	cell jobs cancel --all shop/brief
	shop_run other
}

@test "health says what to do when a program has lost its last job" {
	shop_run plain
	cell call shop Post '{"id": 1, "delay": "1h"}'
	shop_run jobless
	run -1 cell jobs run --wait shop/report
	until_so 60 health_says "no jobs any more"
	run -0 advice 'cell jobs forget'
	[[ $output == *"shop has 1 unfinished run"* ]]
	is_healthy
}

@test "a deploy without such a step is refused, and says why" {
	cd / || return
	node_stop
	node_start "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	cell -q deploy "$BATS_FILE_TMPDIR/plain"
	start fulfil 1 await
	waits 1 "signal approve"
	run -1 cell deploy "$BATS_FILE_TMPDIR/fewer"
	[[ $output == *"1 unfinished run of shop/fulfil has passed step 'reserve'"* ]]
}

@test "health names the runs of a renamed task and of a removed program, and its advice works" {
	shop_run plain
	cell call shop Post '{"id": 1, "delay": "1h"}'
	shop_run more
	until_so 60 health_says 'shop/mail has 1 unfinished run, but is no job any more'
	advice 'cell jobs cancel'
	until_so 60 is_healthy
	shop_run plain
	cell -q disable shop
	cell -q retire shop || true
	start mail 2 later
	until_so 60 health_says 'shop/mail is due, but cannot start'
	advice 'cell jobs forget'
	is_healthy
	cell -q enable shop
	shop_run plain
	reaches mail 2 'done'
	[ "$(field mail 2 .attempts)" = 1 ]
}

ticks() { cell db scan --json shop/tally | jq -s '[.[] | select(.what | test("^2"))] | length'; }
has_ticks() { [ "$(ticks)" -ge "$1" ]; }
is_past() { [ "$EPOCHSECONDS" -gt "$1" ]; }

@test "a schedule does not overlap, goes on after a restart of the node, and health follows it" {
	shop_run more
	[ "$(counted report .schedule)" = "0 3 * * 1 Europe/Oslo" ]
	[ "$(TZ=Europe/Oslo date -d "@$(counted report '.next_us / 1000000')" '+%u %R')" = "1 03:00" ]
	switch hold
	until_so 60 has_ticks 1
	until_so 60 is_past $((EPOCHSECONDS + 2))
	until_so 60 prints 1,0 counted tick '[.running, .waiting] | @csv'
	switch open
	switch broken
	run -1 cell jobs run --wait shop/report
	until_so 60 health_says "the last run of shop/report has failed"
	switch mended
	advice 'cell jobs run'
	until_so 60 is_healthy
	cell -q down
	wait "$core"
	node_run
	until_so 60 has_ticks $(($(ticks) + 2))
	cell -q run telemetry
	until_so 60 eval 'cell telemetry metrics --json | grep -q cell_jobs_runs'
}

@test "a later run does not clear a failed one, if each time of the schedule counts" {
	shop_run thorough
	switch broken
	run -1 cell jobs run --wait shop/report
	switch mended
	cell jobs run --wait shop/report
	until_so 60 health_says 'shop/report has 1 failed run'
	cell jobs retry --all shop/report
	until_so 60 is_healthy
}

@test "a wrong schedule, zone or step does not compile" {
	local flags main libs
	compile_setup
	project_enter "$dir/bad" bad
	cat >bad.c <<-'E'
		#include <cell/cell.h>
		#include <cell/jobs.h>
		[[cell::service("bad")]];
		[[jobs::cron("61 * * * *")]] int a(struct cell_call *call) { return !call; }
		[[jobs::cron("0 0 30 2 *")]] int b(struct cell_call *call) { return !call; }
		[[jobs::cron("@daily", zone = "Europe/Olso")]] int c(struct cell_call *call) { return !call; }
		[[jobs::step]] int d(struct cell_call *call, int n) { return !call + n; }
		[[jobs::workflow, db::atomic]] int e(struct cell_call *call) { return !call; }
	E
	run -1 cellc --start $flags -c bad.c
	[[ $output == *"bad.c:4:15: error: "*"the minute must be from 0 to 59, not 61"* ]]
	[[ $output == *"bad.c:5:19: error: "*"never due: none of its months has a day 30"* ]]
	[[ $output == *"bad.c:6:"*'there is no time zone "Europe/Olso"'* ]]
	[[ $output == *"bad.c:7:"*"a step can take only messages"* ]]
	[[ $output == *"bad.c:8:"*"a workflow is no transaction"* ]]
}

@test "runs and steps live on PostgreSQL if the program's tables do" {
	postgres_skip
	postgres_start
	SHOP_EDIT='s/db::/postgres::/g' shop_build postgres
	shop_run postgres
	[ "$(cell call shop Buy '{"id": 1, "delay": "50ms"}' | jq -r .number)" = 101 ]
	run ! cell call shop Buy '{"id": 2, "mode": "refused"}'
	[ "$(sql 'SELECT text FROM diary WHERE id = 2')" = "charge reserve ship release refund" ]
	[ "$(sql 'SELECT count(*) FROM cell_shop.cell_jobs')" = 2 ]
	[ "$(counted fulfil '[.done, .failed] | @csv')" = 1,1 ]
}

@test "a program in Python has a schedule and a task" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	cp -r "$BATS_TEST_DIRNAME"/snake.* "$CELL_TOP/clients/python/src/cell" .
	cell generate snake.proto --language python --output snake_cell.py
	chmod -R a+rX snake* cell
	cell -q run snake.cell
	[ "$(cell jobs run --json --wait snake/Double '{"n": 21}' | jq .output.n)" = 42 ]
	until_so 60 prints true counted Tick '.done > 0'
}

@test "a backup leaves a running task alone, and a restored node goes on with its runs" {
	shop_run plain
	start fulfil 1 await
	start mail 2 hold
	waits 1 "signal approve"
	until_so 60 prints mail diary 2
	cell -q backup "$BATS_TEST_TMPDIR/node.tar"
	[ "$(field mail 2 '"\(.state) \(.attempts)"')" = "running 1" ]
	cell -q down
	wait "$core"
	rm -rf "$CELL_STATEDIR"
	cell -q restore "$BATS_TEST_TMPDIR/node.tar"
	node_run
	switch open
	cell jobs signal shop/fulfil 1 approve
	reaches fulfil 1 'done'
	reaches mail 2 'done'
	[ "$(diary 1)" = "charge reserve ship" ]
}

@test "the formats of version 1 still work" {
	cell -q run jobs
	install -m 644 "$CELL_TOP/tests/formats/jobs-1/shop.jobs" "$CELL_STATEDIR/jobs"
	cell -q retire jobs
	until_so 60 prints cron counted report .kind
	shop_run plain
	cell db put shop/cell_job_steps <"$CELL_TOP/tests/formats/jobs-1/steps.json"
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-1/runs.json"
	cell jobs signal shop/fulfil 1 approve
	reaches fulfil 1 'done'
	[ "$(diary 1) $(field fulfil 1 .output.number)" = "ship 101" ]
}

@test "the file of a forgotten program still gives the first names" {
	cell -q run jobs
	install -m 644 "$CELL_TOP/tests/formats/jobs-1/forgotten.jobs" "$CELL_STATEDIR/jobs/shop.jobs"
	cell -q retire jobs
	shop_run more
	cell call shop Post '{"id": 1}'
	reaches letter mail-1 'done'
	cell db get shop/cell_jobs mail mail-1
}

@test "the example of the manual runs as typed" {
	node_stop
	node_folder jobs
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow jobs-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}
