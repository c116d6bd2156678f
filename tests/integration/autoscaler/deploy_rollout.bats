#!/usr/bin/env bats
# Rollouts and scaling on three nodes, under load. ROUNDS=20 repeats the rollouts so often.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	shop_version one
	shop_mesh
}

teardown() {
	shop_callers_end || true
	mesh_stop
}

# Ten clients on three nodes, which want 100 calls a second each.
callers() {
	mesh_on 1 shop_callers 4 1 8
	mesh_on 2 shop_callers 3 1 8
	mesh_on 3 shop_callers 3 1 8
}

# are_even N: N instances have run the next calls, each its share within 30 %
are_even() {
	local before
	before=$(shop_marks)
	until_so 30 shop_ran_more $(($(shop_ran) + 3000))
	{ echo "$before" && shop_marks; } | awk -v n="$1" -v old="$(wc -l <<<"$before")" '
		{ calls[$1] += NR <= old ? -$2 : $2 }
		END { for (i in calls) { all += calls[i]; k += calls[i] > 0 }
			for (i in calls) { printf "%.2f ", calls[i] * n / all; bad += calls[i] * n < 0.7 * all || calls[i] * n > 1.3 * all }
			exit bad || k != n }'
}

@test "connected clients follow a scaling from one instance to six" {
	cell deploy "$shop"
	for i in 1 2 3; do
		mesh_on "$i" shop_callers 10 1 30
	done
	# All call equally often: a connection stays for a second, and are_even looks at three.
	CALLED=shop PAUSE_MS=30 /usr/bin/python3 -B \
		"$CELL_TOP/tests/lib/shed_callers.py" steady "$BATS_TEST_TMPDIR/stop" >>"$BATS_TEST_TMPDIR/answered" 3>&- &
	shop_pids+=($!)
	until_so 20 shop_ran_more 100
	cell scale shop 6
	until_so 60 are_even 6
	shop_callers_check
}

@test "each strategy passes an equal version, keeps the count, and loses no call" {
	cell deploy "$shop" --instances 7
	cell scale shop auto --min 2 --max 20
	callers
	# This one's requests cannot be decoded.
	MAY_FAIL=1 shop_callers 1 1 3 $'\xff'
	for strategy in rolling canary blue-green; do
		for ((round = 0; round < ${ROUNDS:-1}; round++)); do
			shop_version "$strategy$round"
			cell deploy "$shop" --strategy "$strategy" --wait 500ms --detach
			until_so 60 shop_says '.rollout == null'
			[ "$(cell rollout history shop --json | jq -r '.history[0] | .outcome + .reason')" = 'done' ]
			shop_has 7
		done
	done
	shop_callers_check
}

@test "a version that crashes, hangs, fails or is three times slower is rolled back" {
	shop_version one WAIT_MS=10
	cell deploy "$shop" --instances 7
	cell scale shop auto --min 2 --max 20
	MAY_FAIL=1 callers
	for bad in 'FAULT=crash:exited with status 3' 'FAULT=hang:it hangs' \
		'FAULT=fail:calls, the old version 0 of' 'WAIT_MS=30:it is slower'; do
		shop_version bad "${bad%%:*}"
		SECONDS=0
		run -8 cell deploy "$shop"
		echo "$output; after $SECONDS s"
		[[ "$output" = *"${bad#*:}"*'was rolled back' ]]
		shop_has 7
		[ "$(shop_label)" = one ]
	done
}

@test "the autoscaler is killed at each step of a scaling and of a rollout" {
	kill_it() { for i in 1 2 3; do mesh_on "$i" node_kill autoscaler && return; done; }
	cell deploy "$shop" --instances 2
	callers
	cell scale shop 4 --detach
	until_so 30 kill_it
	until_so 60 shop_has 4
	shop_version two
	cell deploy "$shop" --steps 50,100 --wait 1s --detach
	for state in '.step >= 0' '.step >= 1 or .phase != "starting"' '.step >= 1' '.phase == "finishing"'; do
		until_so 60 shop_says ".rollout | . == null or $state"
		until_so 30 kill_it
	done
	until_so 60 shop_has 4
	shop_callers_check
	[ "$(shop_label)" = two ]
}

@test "tenfold load brings more instances, and the count falls afterwards" {
	shop_version one WORK_US=200
	cell deploy "$shop"
	cell scale shop auto --max 12 --cpu 3 --period 2s --cooldown 3s
	shop_callers 1 1 10
	until_so 20 shop_says '.decision.result == 1'
	shop_callers 9 1 10
	until_so 60 shop_says '.ready >= 4'
	[[ "$(cell autoscaler explain shop)" = *'cpu '*' 3 % '*'it chose'* ]]
	shop_callers_check
	until_so 60 shop_has 1
}
