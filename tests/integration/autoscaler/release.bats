#!/usr/bin/env bats
# A release holds what its code declares, and the node's cells match it.

load "$CELL_TOP/tests/lib/clock"
load release/shop

setup_file() {
	versions_build
	! has_sanitizer || return 0
	node_start
	MANIFEST='[deploy]\nwait = 10ms' dir=$BATS_FILE_TMPDIR/first \
		http_build billing "$BATS_TEST_DIRNAME/app/billing.c"
	node_stop
}
setup() {
	skip_if_sanitized
	clock_start 5
	mesh_up 1
}
teardown() { mesh_stop && clock_stop; }

run_field() { cell jobs show --json shop/fulfil "$1" | jq -r "$2"; }

@test "a rollback brings back the routes, the schedule and the index, and no message was lost" {
	deploy first
	has_first
	cell call shop place '{"id": 1}'
	canary second
	[ "$(routes) $(schedule) $(language)" = "/first /second every german" ]
	# Its start and its first publish do not shorten the retention either.
	cell call shop place '{"id": 2}'
	until_so 60 eval '(($(seen ticks) >= 3))'
	[ "$(topic .retention_ms) $(topic .messages)" = "$WEEK_MS 2" ]

	cell rollout undo shop
	has_first
	[ "$(language) $(topic .messages)" = "english 2" ]
	until_so 60 cell health
}

@test "a shorter retention is named by the deploy, and counts once the rollout has passed" {
	deploy first
	cell call shop place '{"id": 1}'
	run -0 deploy second
	[[ $output == *"the retention of topic orders falls from 7d00h to 1s"* ]]
	has_second
	until_so 60 prints 0 topic .messages
	cell rollout undo shop --grant
	has_first
}

@test "in an application, a shorter retention waits until all cells have passed" {
	cd "$BATS_TEST_TMPDIR"
	printf '[app]\ncells = shop billing\n' >store.app
	cp -r "$BATS_FILE_TMPDIR/first/shop" "$BATS_FILE_TMPDIR/first/billing" .
	cell deploy
	cell call shop place '{"id": 1}'

	# This billing never gets ready, and takes longer to fail than the new retention lasts.
	cp -r "$BATS_FILE_TMPDIR/second/shop" .
	cp billing/billing.cell good.cell
	printf '#!/bin/sh\nexec sleep 60\n' >billing/hang
	chmod +x billing/hang
	printf '[cell]\nname = billing\nexec = hang\nready-timeout = 3s\n' >billing/billing.cell
	run -8 cell deploy --force
	[[ $output == *'shop, revision 2'*'store runs what ran before;'* ]]
	[ "$(topic .retention_ms) $(topic .messages)" = "$WEEK_MS 1" ]

	# Only billing changes last, and yet the retention of shop follows.
	sed 's/^wait = .*/wait = 20ms/' good.cell >billing/billing.cell
	cell deploy --grant
	until_so 60 has_second
}

@test "a run that only the newer version can continue pauses, and the older one starts" {
	deploy first
	deploy second
	cell jobs run shop/fulfil --id new '{"id": 1}'
	until_so 60 prints "signal paid" run_field new .waits_for
	cell rollout undo shop --grant
	mesh_down 1
	mesh_again 1
	until_so 60 seen ticks

	cell jobs run shop/fulfil --id old '{"id": 2}'
	cell jobs signal shop/fulfil old paid
	cell jobs signal shop/fulfil new paid
	until_so 60 prints 'done' run_field old .state
	until_so 60 prints paused run_field new .state
	[[ $(run_field new .error) == *"passed step 'audit'"* ]]
	until_so 60 eval '[[ $(cell health jobs 2>&1) == *"shop/fulfil has 1 paused run"* ]]'

	deploy second
	cell jobs retry shop/fulfil new
	until_so 60 prints 'done' run_field new .state
}

@test "a waiting run with the newer version's request waits for that version" {
	version_build ticket -DSECOND -DREQUEST=ticket
	deploy first
	deploy ticket --force
	cell jobs run shop/fulfil --id new --delay 1h '{"id": 1}'
	cell rollout undo shop --grant --force
	[ "$(run_field new .state)" = paused ]
	[[ $(run_field new .error) == *"its request is Ticket"* ]]
	deploy ticket --force
	cell jobs retry shop/fulfil new
	until_so 60 prints "signal paid" run_field new .waits_for
}

@test "a service that only a start function serves keeps its routes" {
	mkdir "$dir/late"
	cd "$dir/late"
	cp "$BATS_TEST_DIRNAME"/release/late.* .
	protoc --plugin="$CELL_BUILD/bin/protoc-gen-cell" --cell_out=. -I. -I"$CELL_TOP/proto" late.proto
	http_build late "$BATS_TEST_DIRNAME/release/late.c" late.cell.c
	cell deploy .
	cell restart late
	until_so 60 prints "/early /late" routes
}

@test "a rollback brings back no grant and no secret" {
	mkdir "$BATS_FILE_TMPDIR/keyed"
	cp -r "$BATS_FILE_TMPDIR/first/shop" "$BATS_FILE_TMPDIR/keyed"
	sed -i 's/^\[uses\]/[sandbox]\nsecrets = shop-key\n&\nsecret = app/' "$BATS_FILE_TMPDIR/keyed/shop/shop.cell"
	echo leaked | cell secret set shop-key
	cell secret grant shop-key shop
	deploy keyed
	deploy second
	cell secret revoke shop-key shop

	run ! cell rollout undo shop
	[[ $output == *"shop-key"* ]]
	[[ $output == *"audit may read topic orders"* ]]
	has_second
	run ! cell rollout undo shop --grant
	[[ $output == *"cell secret grant shop-key shop"* ]]
	[ "$(cell secret list --json | jq '.secrets[0].cells | length')" = 0 ]
	has_second
}

@test "the end of a deployment withdraws it, and keeps the messages, positions and runs" {
	deploy first
	cell call shop place '{"id": 1}'
	until_so 60 prints 1 seen billed
	cell jobs run shop/fulfil --id 1 '{"id": 1}'
	until_so 60 prints "signal paid" run_field 1 .waits_for
	cell forget shop
	has_nothing
	cell stream publish orders '{"id": 2}'
	[ "$(topic .messages) $(group .lag)" = "2 1" ]
	until_so 60 cell health

	deploy first
	until_so 60 prints 0 group .lag
	[ "$(seen billed) $(run_field 1 .waits_for)" = "1 signal paid" ]
}

@test "a program that is not deployed registers itself, also after a deployment of its name" {
	deploy first
	cell forget shop
	cell -q run "$BATS_FILE_TMPDIR/second/shop"
	until_so 60 has_second
	mesh_down 1
	mesh_again 1
	cell call shop place '{"id": 1}'
	until_so 60 prints 1 seen billed
	has_second
}

@test "a version whose route another cell has does not start" {
	deploy first
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("other")]];' \
		'[[cell::handler, http::get("/second", public = true)]] static int get(struct cell_call *) { return 0; }' \
		>"$dir/source.c"
	http_app other "$dir/source.c"
	run ! deploy second
	[[ $output == *"http does not take its release"*"/second"* ]]
	cell forget other
	until_so 60 has_first
	until_so 60 cell health
}

@test "a program in Python has its schedule from the release" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	mkdir "$dir/snake"
	cd "$dir/snake"
	cp -r "$CELL_TOP"/tests/integration/jobs/snake.* "$CELL_TOP/clients/python/src/cell" .
	version() { cell generate snake.proto --language python --output snake_cell.py; }
	tick() { cell jobs --json | jq -r ".jobs[] | select(.job == \"snake/Tick\") | $1"; }
	version
	cell deploy .
	until_so 60 prints true tick '.done > 0'
	sed -i 's/every_ms = 1000/cron = "0 3 1 7 *"/' snake.proto
	version
	cell deploy . --detach --strategy canary --wait 1h
	until_so 60 prints cron tick .kind
	cell rollout undo snake
	[ "$(tick .kind)" = every ]
}

# The node had deployed the first version.
@test "what a release left in the cells is read, and a build does not change it" {
	tar -C "$CELL_STATEDIR" -xzf "$CELL_TOP/tests/formats/release-1.tar.gz"
	cell -q run jobs
	cell -q run stream
	has_first
	version_build again -DSECOND
	has_first
}
