#!/usr/bin/env bats
# place::near on three nodes, when something is wrong. tests/real/near.bats has the regions.
# shellcheck disable=SC2154,SC2034 # variables of the helpers

BATS_TEST_TIMEOUT=280
load near

teardown() { replicas_stop; }

node_of() { mesh_on "$1" cell call crm "$2" '{"region": "eu", "id": 1}' | jq -er .node; }
health_says() { cell health crm 2>&1 | grep -F "$1"; }
tells_after_a_call() { node_of 1 beside && health_says "$1"; }
has_calls() { [ "$(wc -l <rare)" -ge "$1" ]; }

commands_reach_the_leader() {
	local i shard
	shard=$(customers=1 near_visit 1 beside | cut -d ' ' -f 1)
	for i in 1 1 2 2 3 3; do
		near_leaders | grep -x "$shard $(node_of $i beside)" || return
	done
}

a_rare_caller_does_not_wait_for_a_hung_nucleus() {
	mesh_begin 2 visit/visit rarely eu 1000 0 >rare
	until_so 30 has_calls 1
	replicas_pause 2 nucleus
	until_so 30 has_calls $(($(wc -l <rare) + 5))
	tail -n 3 rare >last
	kill "$begun"
	replicas_resume
	awk '$4 < 390000 { n++ } END { exit !n }' last
}

@test "health tells of a mark that cannot work, and cell call follows one that does" {
	conf=([1]='labels = region=eu' 'labels = region=eu' 'labels = region=eu')
	consensus_conf=$'heartbeat = 300ms\nelection-timeout = 3s'
	replicas_start 3 3 "deployers = node1-$$"
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	until_so 60 cell -q db shards 1
	near_build crm
	mv crm/crm good
	LC_ALL=C sed 's/customer:{id}/customer:{no}/g' good >crm/crm
	chmod +x crm/crm
	printf '%s\n' '[cell]' 'exec = crm' 'ready-timeout = 1m' '[uses]' 'celldb = app macro' >crm/crm.cell
	run -0 cell deploy ./crm --instances 3
	[[ $output == *'remote = */*'* ]]
	until_so 30 health_says 'remote = */*'

	printf '%s\n' '[serves]' 'remote = */*' >>crm/crm.cell
	cell -q deploy ./crm --grant
	until_so 30 tells_after_a_call "the request has no field 'no'"

	mv good crm/crm
	cell -q deploy ./crm
	until_so 30 cell health crm

	until_so 90 cell -q call crm fill '{"region": "eu", "id": 1}'
	near_build visit
	until_so 60 commands_reach_the_leader
	a_rare_caller_does_not_wait_for_a_hung_nucleus
}
