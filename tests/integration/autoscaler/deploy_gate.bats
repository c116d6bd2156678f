#!/usr/bin/env bats
# The gate must not keep a bad version: "Rollouts" in cell-deployment(7).

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/sshd"

setup() {
	export MANIFEST='[deploy]\nwait = 10ms'
	cd "$BATS_TEST_TMPDIR" || return
	mesh_up 1
}

teardown() {
	shop_callers_end || true
	sshd_stop
	mesh_stop
}

good() { shop_version good WAIT_MS=100; }

callers() {
	MAY_FAIL=1 shop_callers 4 4 50
	until_so 30 shop_ran_more 20
}

# bad_replaces_good ARGUMENT...: of both deploys. The bad version skips its work.
bad_replaces_good() {
	good
	cell deploy "$@"
	shop_version bad
	cell deploy "$@"
	callers
}

@test "an undo passes although it is slower" {
	bad_replaces_good ./shop
	cell rollout undo shop --wait 4s
	prints good shop_label
}

@test "an undo passes although more calls fail, and says so" {
	shop_version honest FAULT=fail
	cell deploy ./shop
	shop_version bad
	cell deploy ./shop
	callers
	run -0 cell -q rollout undo shop --wait 4s
	[[ $output == *'warning: shop is back, but it failed'* && $output != *'goes back'* ]]
}

@test "a deploy that passes with a warning names its undo" {
	shop_version first FAULT=fail
	cell deploy ./shop
	MAY_FAIL=1 shop_callers 4 4 50
	shop_version second FAULT=fail
	run -0 cell -q deploy ./shop --wait 4s
	[[ $output == *'warning: shop is deployed, but '*"\`cell rollout undo shop\` goes back"* ]]
	cell rollout undo shop
	cell rollout history shop --json | jq -e '.history | .[0].bundle == .[2].bundle'
}

@test "a slower fix passes with the option that its refusal names" {
	bad_replaces_good ./shop
	shop_version fix WAIT_MS=100
	run -8 cell swap shop --force --wait 1m
	[[ $output == *'it is slower'*'add --accept slower'* ]]
	run -2 cell swap shop --accept slowr
	cell swap shop --wait 1m --detach
	cell swap shop --accept slower --wait 4s
	prints fix shop_label
}

@test "an application in an environment takes a slower undo, and a slower fix" {
	sshd_start 1
	printf '%s\n' '[app]' 'cells = shop' '[env production]' "servers = ${sshd_url[1]}" >store.app
	bad_replaces_good --env production
	cell rollout undo store --env production --wait 4s
	prints good shop_label
	shop_version fix WAIT_MS=400
	cell deploy --env production --accept slower --wait 6s
	prints fix shop_label
}

@test "a failed application goes back to its slower version" {
	mkdir front
	cp "$CELL_BUILD/cells/greeter/greeter" front/front
	printf '[uses]\nshop = app\n' >front/front.cell
	printf '[app]\ncells = shop front\n' >store.app
	good
	cell deploy
	callers
	shop_version bad
	cp /bin/false front/front
	run -8 cell deploy --wait 4s
	[[ $output == *'shop, revision 2'*'store runs what ran before;'* ]]
	prints good shop_label
}

@test "a version in another language that never gets ready is rolled back" {
	good
	cell deploy ./shop
	echo 'import signal; signal.pause()' >shop/main.py
	for restart in on-failure never; do
		printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 main.py' \
			'ready-timeout = 1s' "restart = $restart" '[sandbox]' 'files = main.py' >shop/shop.cell
		run -8 timeout 50 cell deploy ./shop --grant
		[[ $output == *'it failed on'*'not ready within'*'was rolled back' ]]
		prints good shop_label
	done
}
