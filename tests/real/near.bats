#!/usr/bin/env bats
# place::near in three regions, 80 ms apart. `make check-place` runs this.
# shellcheck disable=SC2154 # the helpers set $name

load "$CELL_TOP/tests/integration/place/near"

setup() { near_start "${CUSTOMERS:-20}"; }
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell logs nucleus -n 20 || true
	replicas_stop
}

# runs_on NODE I HOW: all those calls run there
runs_on() { [ "$(near_visit "${@:2}" | cut -d ' ' -f 2 | sort -u)" = "${name[$1]}" ]; }
avoids() { near_visit "${@:2}" >calls && ! grep -q "${name[$1]}" calls; }
leads_nothing() { [ "$(near_leaders | grep -v "${name[$1]}" | grep -c ' node')" = 4 ]; }
has_versions() { [ "$(near_visit 1 beside | cut -d ' ' -f 3 | sort -u | xargs)" = "$*" ]; }

# A node of "eu" that leads a shard, and is not the first.
other_leader() { near_leaders | grep -om 1 'node[23]' | grep -o '[23]'; }

# Leaders may still move by themselves, so a round may be repeated.
all_are_beside() {
	local i how
	for i in 1 4 5; do
		for how in beside future door/beside; do
			until_so 30 near_is_beside "$i" "$how" 1 >&3
		done
	done
}

calls_find_their_place() {
	all_are_beside
	run ! near_is_beside 4 "crm@${name[5]}"
	[ "$(grep -c "${name[5]}" calls)" = "$customers" ]
	until_so 30 runs_on 4 4 closest
	until_so 30 runs_on 5 5 door/closest
}

# trips I: the round trips between regions of a caller's first and third call. Both go to one shard.
trips() { customers=3 near_visit "$1" beside 10 | awk 'NR != 2 { print int($4 / 400000) }' | xargs; }

# A new connection takes one more.
calls_cross_once_at_most() {
	regions_apart 400
	until_so 30 prints '0 0' trips 2
	until_so 30 prints '2 1' trips 4
	regions_apart 80
}

calls_are_five_times_as_fast() {
	customers=5 near_times >table
	cat table >&3
	awk 'END { exit $NF < 5 }' table
}

calls_follow_a_new_leader() {
	local old
	old=$(until_so 60 other_leader)
	replicas_pause "$old" consensus
	until_so 60 leads_nothing "$old"
	# After 30 s the watchdog restarts that cell, and it leads again.
	until_so 30 near_is_beside 4 door/beside >&3
	run ! grep "${name[old]}" calls
	until_so 30 near_is_beside 5 beside 1 >&3
	replicas_resume
}

no_call_fails_in_a_drain_or_a_canary() {
	local old caller
	old=$(until_so 60 other_leader)
	# One process, so that its plan is out of date at each change.
	mesh_begin 4 visit/visit beside eu 1000000 0 >/dev/null
	caller=$begun
	cell -q drain "${name[old]}"
	until_so 60 avoids "$old" 4 beside
	run ! grep 'node[45]' calls

	near_build crm -DVERSION=2
	cell -q deploy ./crm --detach --strategy canary --steps 20%,100% --wait 10m
	until_so 90 has_versions 1 2
	customers=200 near_visit 1 beside >calls
	awk '$3 == 2 { n++ } END { print n; exit n < 15 || n > 70 }' calls
	cell -q rollout undo crm
	until_so 60 has_versions 1

	replicas_kill 4 nucleus
	until_so 60 avoids 4 4 beside
	kill -0 "$caller"
}

@test "calls run beside their data, through a new leader, a drain and a canary" {
	calls_find_their_place
	calls_are_five_times_as_fast
	calls_cross_once_at_most
	calls_follow_a_new_leader
	until_so 60 near_is_beside 4 beside 1
	no_call_fails_in_a_drain_or_a_canary
}
