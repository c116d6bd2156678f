#!/usr/bin/env bats
# ml::train in deployed programs: cell-ml(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load churn

teardown() { mesh_stop; }

# churn_deploy SED-SCRIPT INSTANCES: from node 1
churn_deploy() {
	[ -d "${home[1]}/app/churn" ] || project_enter "${home[1]}/app/churn" churn
	cd "${home[1]}/app/churn" || return
	churn_build "$1"
	printf '%s\n' '[cell]' 'exec = churn' '[uses]' "${uses[@]}" >churn.cell
	cd ..
	printf '%s\n' '[app]' 'cells = churn' >shop.app
	cell -q deploy --instances "$2"
}

@test "three nodes train once and all serve, also after a lost node and a restore" {
	servers_new 1 2 3
	churn_deploy 's/db::table/&(replicate = "raft")/' 3
	until_so 60 lacks_rows
	fill
	# Each node orders a run for the new features.
	churn_deploy 's/db::table/&(replicate = "raft")/; s/char country/[[ml::ignore]] &/' 3
	for i in 1 2 3; do
		servers_at $i
		until_so 60 prints 'stays' verdict
	done
	[ "$(shown '[.versions[] | select(.state != "other features")] | length')" = 1 ]

	servers_at 1
	fill 'is_inverted: true'
	cell ml train customer
	cd "$BATS_TEST_TMPDIR"
	cell -q backup --mesh mesh.tar
	# Node 1 is lost in the middle of a run.
	run_hold
	mesh_kill 1
	for i in 2 3; do
		servers_at $i
		until_so 90 prints leaves verdict
	done
	notices_loss() { verdict && [[ $(shown .note) == *interrupted ]]; }
	until_so 90 notices_loss
	until_so 60 fill
	until_so 90 cell ml train customer
	servers_at 2
	until_so 60 prints stays verdict

	servers_lose 2 3
	servers_new 4 5 6
	cell -q restore mesh.tar
	until_so 90 prints leaves verdict
	fill
	cell ml train customer
	[ "$(verdict)" = stays ]
}

@test "a model serves only its own features, and goes with its application" {
	servers_new 1
	churn_deploy '' 1
	until_so 60 lacks_rows
	fill
	cell ml train customer
	fill 'all_stay: true'
	churn_deploy 's/char country/[[ml::ignore]] &/' 1
	run ! cell call churn judge '{}'
	[[ $output == *'no model yet'* ]]
	run ! cell ml promote customer 1
	[[ $output == *'other features'* ]]
	until_so 60 health_says 'same value'

	cell -q rollout undo shop
	until_so 60 prints ready shown .state
	[ "$(judge 'country: "SE"')" = '1 leaves' ]
	until_so 60 cell health

	cell app remove --data shop <<<shop
	[ "$(cell ml --json | jq '.trainings | length') $(n_blobs)" = '0 0' ]
}
