#!/usr/bin/env bats
# The runs of a schedule that another server has, or had.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	node_start
	shop_build local -DNIGHTLY
	shop_build without
	node_stop
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	servers_start 3
	for node in 1 2 3; do dir=${home[node]} mesh_on $node shop_run local; done
}
teardown() { replicas_stop; }

# ids JOB STATE
ids() { cell jobs list --json --state "$2" "shop/$1" | jq -r '[.runs[]?.id] | sort | join(" ")'; }
# fails NODE JOB ID
fails() { ! mesh_on "$1" cell jobs run --wait --id "$3" "shop/$2"; }
retries() { [ "$(cell jobs retry --json --all "shop/$1" | jq -r .runs)" = "$2" ]; }
one_says() { mesh_on 1 health_says "$1" || mesh_on 2 health_says "$1"; }

@test "the commands reach the failed runs of another server" {
	fails 2 tock a
	fails 2 tock b
	fails 2 nightly c
	until_so 20 prints 'a b' ids tock failed
	[ "$(field tock a .node)" = "${name[2]}" ]
	cell jobs list --json --state failed shop/tock | jq -e 'all(.runs[]; .attempts == 1)'
	cell jobs cancel shop/tock a
	for node in 1 2; do mesh_on $node switch mended; done
	retries tock 1
	mesh_on 2 reaches tock b 'done'
	until_so 20 mesh_on 2 health_says '`cell jobs run shop/nightly`'
	cell jobs run shop/nightly
	until_so 30 mesh_on 2 is_healthy
}

@test "the unfinished and failed runs of a removed server stay in view" {
	fails 3 tock failed
	fails 3 nightly last
	mesh_on 3 switch mended
	mesh_on 3 switch hold
	mesh_on 3 cell jobs run --id running shop/tock
	mesh_on 3 reaches tock running running
	until_so 20 cell consensus get "jobs/shop/tock/runs/${name[3]}/running"
	read -r key value <"$CELL_TOP/tests/formats/jobs-run-note-1"
	mesh_kill 3
	until_so 60 cell consensus put "${key/NODE/${name[3]}}" "$value"
	run -4 cell jobs retry --all shop/tock
	[[ $output == *"${name[3]}"* ]]

	servers_remove 3 1 2
	until_so 30 prints 'failed old running' ids tock failed
	until_so 30 prints 1 field tock failed .attempts
	until_so 30 prints last ids nightly failed
	until_so 30 one_says 'the last run of shop/nightly has failed'
	for node in 1 2; do mesh_on $node switch mended; done
	cell jobs run shop/nightly
	until_so 30 one_says 'shop/tock has '
	cell jobs cancel shop/tock old
	retries tock 2
	for node in 1 2; do until_so 30 mesh_on $node is_healthy; done
	until_so 30 prints '' ids tock failed
}

# A restore gives the state of each node to another one, and the notes keep the old names.
@test "after a restore, each noted run is listed once, and health tells of those that no node has" {
	fails 2 tock kept
	until_so 20 cell consensus get "jobs/shop/tock/runs/${name[2]}/kept"
	cell consensus put jobs/shop/tock/runs/restored/kept "$(cell consensus get "jobs/shop/tock/runs/${name[2]}/kept")"
	read -r key value <"$CELL_TOP/tests/formats/jobs-run-note-1"
	cell consensus put "${key/NODE/omitted}" "$value"
	cell consensus put jobs/shop/tock/runs/omitted/later '1 0 0 '
	kill "$(node_pids jobs)"
	until_so 30 health_says 'shop/tock had runs on omitted'
	until_so 30 prints 'kept later old' ids tock failed
	[[ $(cell jobs list --json --state failed shop/tock) == *'a retry starts it at once'* ]]
	run ! cell jobs show shop/tock later
	[[ $output == *'retry or cancel'* ]]
	cell jobs cancel shop/tock later
	for node in 1 2; do mesh_on $node switch mended; done
	retries tock 2
	reaches tock old 'done'
	mesh_on 2 reaches tock kept 'done'
	for node in 1 2 3; do until_so 30 mesh_on $node is_healthy; done
}

@test "any server cancels the failed runs of a schedule that is gone" {
	fails 2 tock a
	fails 2 tock b
	until_so 20 prints 'a b' ids tock failed
	for node in 1 2 3; do dir=${home[node]} mesh_on $node shop_run without; done
	until_so 30 mesh_on 2 health_says 'is no job any more'
	[ "$(ids tock failed)" = 'a b' ]
	cell jobs cancel --all --state failed shop/tock
	until_so 30 mesh_on 2 is_healthy
	until_so 30 prints '' ids tock failed
}

@test "a list has all failed runs of another server, also those without a note" {
	for id in {1..103}; do mesh_on 2 cell -q jobs run --id "$id" shop/tock >/dev/null; done
	until_so 60 prints 103 mesh_on 2 counted tock .failed
	until_so 20 prints 103 n_failed
	until_so 20 prints '' ids tock running
	until_so 20 prints '' ids tock waiting
}
n_failed() { cell jobs list --json --state failed -n 500 shop/tock | jq '.runs | length'; }

@test "a run that is started by hand has its note at once, or the command says so" {
	cell jobs hold shop/tock
	cell jobs run --id first shop/tock
	cell consensus get "jobs/shop/tock/runs/${name[1]}/first"
	mesh_kill 2 3
	run -4 cell jobs run --id second shop/tock
	[[ $output == *"run 'second' is stored"*"only this node"* ]]
}

@test "a schedule that waits and a held job that is empty do not wake" {
	# shellcheck disable=SC2034 # stays_asleep reads it
	local pids=("$(node_pids jobs)")
	cell jobs hold shop/mail
	QUIET=6 until_so 60 stays_asleep
}

@test "the commands reach the failed runs that a later one has replaced" {
	for id in a b c; do fails 2 nightly $id; done
	until_so 20 prints 'a b c' ids nightly failed
	[ "$(field nightly a .state)" = failed ]
	cell jobs cancel shop/nightly a
	mesh_on 2 switch mended
	cell jobs retry shop/nightly b
	mesh_on 2 reaches nightly b 'done'
	until_so 30 mesh_on 2 is_healthy
	[ "$(ids nightly failed)" = c ]
	retries nightly 1
	run -3 cell jobs show shop/nightly none
}

@test "each failed run that no later one has made good outlasts its server" {
	for id in a b c; do fails 3 nightly $id; done
	until_so 20 cell consensus get "jobs/shop/nightly/runs/${name[3]}/c"
	mesh_kill 3
	until_so 60 prints 'a b c' ids nightly failed
	run -4 cell jobs show shop/nightly none
	[[ $output == *"${name[3]}"* ]]
	servers_remove 3 1 2
	for id in b c; do until_so 30 cell jobs cancel shop/nightly $id; done
	until_so 30 prints a ids nightly failed
	until_so 30 one_says 'the last run of shop/nightly has failed'
}

# A backup saves consensus a moment after the tables, so it may have the note of a newer run.
@test "after a restore, a later run makes good a scheduled one that no node has" {
	cell consensus put jobs/shop/nightly/runs/omitted/2026-12-31T03:00:00Z '1 0 0 '
	cell consensus put jobs/shop/nightly/runs/omitted/mine '1 0 0 '
	kill "$(node_pids jobs)"
	until_so 30 health_says 'shop/nightly had runs on omitted'
	mesh_on 1 switch mended
	cell jobs run --wait shop/nightly
	until_so 30 prints mine ids nightly failed
	cell jobs cancel shop/nightly mine
	for node in 1 2 3; do until_so 30 mesh_on $node is_healthy; done
}
