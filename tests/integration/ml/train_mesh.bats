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

@test "a model serves only while its features exist, and goes with its application" {
	servers_new 1
	churn_deploy '' 1
	until_so 60 lacks_rows
	fill
	cell ml train customer
	# All further runs fail. The new feature comes before most others.
	fill 'all_stay: true'
	churn_deploy 's/int32_t calls;/& [[db::default(0)]] int32_t visits;/' 1
	[ "$(judge 'visits: 7') $(judge 'plan: 7') $(shown .serving.version)" = '1 stays 1 leaves 1' ]
	churn_deploy 's/int32_t calls;/& [[db::default(0)]] int32_t visits;/; s/char country/[[ml::ignore]] &/' 1
	run ! cell call churn judge '{}'
	[[ $output == *'no model yet'* ]]
	run ! cell ml promote customer 1
	[[ $output == *'other features'* ]]
	until_so 60 health_says 'same value'

	cell -q rollout undo shop
	until_so 60 prints '1 leaves' judge 'country: "SE"'
	fill
	cell ml train customer
	[ "$(judge)" = '2 stays' ]
	until_so 60 cell health

	cell app remove --data shop <<<shop
	[ "$(cell ml --json | jq '.trainings | length') $(n_blobs)" = '0 0' ]
}

@test "a program runs only on servers, and its model learns from all shards" {
	servers_new 1
	mesh_up 2 "deployers = ${name[1]}"
	mesh_join 2
	mesh_wait 2
	servers_at 1
	cell -q db shards 2
	churn_deploy 's/db::table/&(replicate = "sharded", key = id)/' 2
	[ -z "$(mesh_on 2 node_pids churn)" ]
	[ "$(node_pids churn | wc -w)" = 2 ]
	fill
	cell ml train customer
	[ "$(shown .serving.rows) $(verdict)" = '600 stays' ]
}
