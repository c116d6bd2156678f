#!/usr/bin/env bats
# Rules that come back, in a cluster.
# shellcheck disable=SC2034,SC2154 # variables of the helpers

load "$CELL_TOP/tests/lib/replicas"
load ../../engines/billing

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

database=celldb
to_engine='s/db::table/&(replicate = "raft")/'

at_first() { export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state; }

setup() {
	replicas_start 1 2 "deployers = node1-$$"
	at_first
	project_enter "$BATS_TEST_TMPDIR/billing" billing
}
teardown() { replicas_stop; }

has_compared() { mesh_on 2 cell logs nucleus | grep -q "invoice lacks the rules"; }

@test "a node that has missed a release takes no rule back, and an undo does" {
	billing_build 1
	until_so 30 cell -q autoscaler
	cell -q deploy . --instances 2
	billing_fill
	billing_build 2 "$later"
	mesh_down 2
	cell -q deploy .
	replicas_pause 1 autoscaler
	replicas_revive 2 node
	at_first
	until_so 60 has_compared
	[ "$(tax)" = 16 ]
	replicas_resume
	until_so 60 is_settled
	cell -q rollout undo billing
	first_rules_check
}

@test "sharded and gossip tables follow an undo" {
	cell -q db shards 1
	to_engine='s/\[\[db::\(ref\|check\)[^]]*]]//
		s/table]] invoice/table(replicate = "sharded", key = id)]] invoice/
		s/table]] person {/table(replicate = "gossip")]] person { [[db::default(RATE)]] int64_t rate;/'
	to_engine=${to_engine/RATE/19} billing_build 1
	until_so 30 cell -q autoscaler
	cell -q deploy .
	invoice_put 1 net=100
	to_engine=${to_engine/RATE/16} billing_build 2 's/\* 19/* 16/'
	cell -q deploy .
	[ "$(tax)" = 16 ]
	cell -q rollout undo billing
	[ "$(tax)" = 19 ]
	db_on 2 -q put person id=1
	[ "$(db_on 2 get person 1 --json | jq -r .rate)" = 19 ]
}

start() {
	cell -q run .
	cell -q retire billing
}

@test "the build of a program that is not deployed warns, and its advice works" {
	billing_build 1
	start
	billing_fill
	billing_build 1 's/\* 19/* 16/'
	cp -r . ../later
	mesh_on 2 cell -q run ../later
	flags="$flags -Werror"
	run -0 billing_build 1
	[[ $output == *"table invoice has later rules"* ]]
	cell -q run .
	run ! has_other_rules
	mesh_on 2 cell -q retire billing
	until_so 60 has_other_rules --mesh
	advice_follow
	[ "$(tax)" = 19 ]
}

@test "an undo warns of a table on another node that cannot get its rules" {
	to_engine=
	billing_build 1
	until_so 30 cell -q autoscaler
	cell -q deploy . --node "${name[2]}"
	billing_build 2 "$later"
	cell -q deploy .
	mesh_on 2 billing_fill
	mesh_on 2 invoice_put 3 net=0
	run -0 cell rollout undo billing
	[[ $output == *"warning: "*"invoice lacks the rules"* ]]
}

@test "another node's table gets no expiry back unasked, if the running version's files are lost" {
	to_engine=
	billing_build 1 "$later"
	cp -r . ../expiring
	until_so 30 cell -q autoscaler
	# Node 2 does not tell this one whether it has rows.
	run -1 cell deploy . --node "${name[2]}"
	[[ $output == *"does not say whether"*"add --accept expiry"* ]]
	cell -q deploy . --node "${name[2]}" --accept expiry
	billing_build 2 "$later; s/..db::expires..//"
	cell -q deploy . --force
	until_so 60 is_settled
	rm -r "${home[1]}"/state/registry/bundles/* "${home[2]}"/state/registry/bundles/*
	run -1 cell deploy ../expiring
	[[ $output == *"expiry of billing/invoice"*"add --accept expiry"* ]]
	cell -q deploy ../expiring --accept expiry
}
