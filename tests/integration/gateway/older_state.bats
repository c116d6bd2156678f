#!/usr/bin/env bats
# A member starts from an older copy of its state directory, and the others tell it so.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { servers_start 3; }
teardown() { mesh_stop; }

is_older() { [[ $(mesh_on 3 cell health) == *'state directory is older'* ]]; }
own_mark() { awk '$1 == "run" { mark = $3 } END { print mark }' "${home[3]}/state/gateway/history"; }
# remembers I: node I has stored a mark of the third node's present run
remembers() {
	local first seen
	first=$(awk '$1 == "run" { mark = $2 } END { print mark }' "${home[3]}/state/gateway/history")
	seen=$(awk -v key="$(mesh_on 3 cell gateway --json | jq -r .key)" '$2 == key { print $3 }' \
		"${home[$1]}/state/gateway/history")
	((${seen:-0} >= ${first:-1} && ${first:-0} > ${stopped_at:-0}))
}
# The third node starts, and both others accept its state.
starts_well() {
	mesh_again 3
	until_so 40 remembers 1
	until_so 40 remembers 2
	mesh_on 3 cell health gateway
}

snapshot_take() {
	local pids
	pids=$(mesh_freeze 3)
	cp -a "${home[3]}/state" "${home[3]}/snapshot"
	# shellcheck disable=SC2086 # several
	kill -CONT $pids
}
snapshot_use() {
	rm -r "${home[3]}/state"
	cp -a "${home[3]}/snapshot" "${home[3]}/state"
}

@test "a snapshot of a running member fails its health, until the owner accepts it" {
	snapshot_take
	mesh_on 3 cell -q secret set motto <<<tea
	mesh_down 3
	mesh_down 2
	mesh_down 1
	snapshot_use
	mesh_again 1
	mesh_again 3
	until_so 20 is_older
	mesh_on 1 cell health gateway

	mesh_down 1
	mesh_down 3
	mesh_again 3
	until_so 20 is_older
	advice=$(mesh_on 3 cell health | grep -o 'cell gateway dismiss [a-z-]*')
	mesh_on 3 sh -c "$advice"
	mesh_down 3
	stopped_at=$(own_mark)
	# The second node has missed all that.
	mesh_again 1
	mesh_again 2
	starts_well

	mesh_down 3
	snapshot_use
	mesh_again 3
	until_so 20 is_older
}

@test "a crash is no older state, but a snapshot from before a crash is" {
	mesh_kill 3
	stopped_at=$(own_mark)
	cp -a "${home[3]}/state" "${home[3]}/snapshot"
	starts_well
	mesh_kill 1 2 3
	snapshot_use
	mesh_again 2
	mesh_again 3
	until_so 20 is_older
}

@test "a member that is restored as the same node is no older state" {
	mesh_on 3 cell -q backup "$BATS_TEST_TMPDIR/node.tar"
	mesh_down 3
	stopped_at=$(own_mark)
	rm -r "${home[3]}/state"
	mesh_on 3 cell -q restore --same-node "$BATS_TEST_TMPDIR/node.tar"
	starts_well
}

@test "the newer state that is put back lacks what the node did from the older one" {
	snapshot_take
	mesh_down 3
	mv "${home[3]}/state" "${home[3]}/newer"
	cp -a "${home[3]}/snapshot" "${home[3]}/state"
	mesh_again 3
	until_so 20 is_older
	mesh_down 3
	rm -r "${home[3]}/state"
	mv "${home[3]}/newer" "${home[3]}/state"
	mesh_again 3
	until_so 20 is_older
	mesh_on 3 cell gateway dismiss older-state
	mesh_down 3
	stopped_at=$(own_mark)
	starts_well
}

goes_back() {
	snapshot_take
	mesh_down 3
	snapshot_use
	mesh_again 3
	until_so 20 is_older
	mesh_wait 3
}
# holds N FOLDER
holds() { [ "$(find "$2" -name '*.tar' | wc -l)" = "$1" ]; }
schedule_warns() { [[ $(mesh_on 3 cell backup --schedule 2>&1) == *'--keep removes nothing'* ]]; }

@test "--keep removes no backup while a saved node has the alarm" {
	local all=$BATS_TEST_TMPDIR/all own=$BATS_TEST_TMPDIR/own
	mesh_on 1 cell -q backup --mesh --keep 1 "$all"
	mesh_on 3 cell -q backup --keep 1 "$own"
	goes_back
	until_so 30 servers_vote 1 3
	run -0 mesh_on 1 cell -q backup --mesh --keep 1 "$all"
	holds 2 "$all"
	[[ $output == *"--keep removes nothing: ${name[3]} has"*older-state* ]]
	run -0 mesh_on 3 cell -q backup --keep 1 "$own"
	holds 2 "$own"
	[[ $output == *"--keep removes nothing: ${name[3]} has"* ]]
	mesh_on 3 cell -q backup --every 1d --keep 1 "$own"
	until_so 30 schedule_warns
	holds 3 "$own"

	mesh_on 3 cell gateway dismiss older-state
	run -0 mesh_on 1 cell -q backup --mesh --keep 1 "$all"
	[[ $output != *'removes nothing'* ]]
	holds 1 "$all"
	mesh_on 3 cell -q backup --keep 1 "$own"
	holds 1 "$own"
}

@test "--keep leaves the last backup when a member crashes, and starts from just before it" {
	local all=$BATS_TEST_TMPDIR/all before
	until_so 40 remembers 1
	# The next mark of a round comes only after the crash.
	before=$(own_mark)
	until_so 20 eval '[ "$(own_mark)" != "$before" ]'
	snapshot_take
	mesh_on 3 cell -q secret set motto <<<tea
	mesh_on 1 cell -q backup --mesh --keep 1 "$all"
	mesh_kill 1 2 3
	snapshot_use
	mesh_again 1
	mesh_again 2
	mesh_again 3
	mesh_wait 3
	until_so 30 servers_vote 1 3
	run -0 mesh_on 1 cell -q backup --mesh --keep 1 "$all"
	holds 2 "$all"
	is_older
}

shows_whole() {
	run mesh_on 1 cell health --mesh
	[[ $output == *'is older than'*'cell-gateway(8)'*"on ${name[3]}: cell gateway dismiss older-state"* ]]
}

@test "the alarm names its node, and dismiss refuses on another" {
	goes_back
	run ! mesh_on 1 cell gateway dismiss older-state
	[[ $output == *"${name[1]} has no alarm older-state"* ]]
	run ! mesh_on 3 cell gateway dismiss other-key
	[[ $output == *"${name[3]} has no alarm other-key"* ]]
	until_so 20 shows_whole
}

@test "a node that went back may have forgotten that it overwrote another's backup" {
	local file=$BATS_TEST_TMPDIR/shared.tar
	save() { mesh_on "$1" cell -q backup --pipe "cat >'$file'" --read-back "cat '$file'"; }
	doubts() { [[ $(mesh_on 1 cell health --mesh --redundancy) == *"${name[3]} has joined, left or been restored"* ]]; }
	save 1
	# A backup in the second of the dismissal would count as the later one.
	saved_s=$EPOCHSECONDS
	until_so 5 eval "((EPOCHSECONDS > $saved_s))"
	snapshot_take
	save 3
	mesh_down 3
	snapshot_use
	mesh_again 3
	until_so 20 is_older
	mesh_on 3 cell gateway dismiss older-state
	until_so 20 doubts
	save 1
	run ! doubts
	cp "$CELL_TOP/tests/formats/history-accepted-1" "${home[3]}/state/gateway/history-accepted"
	doubts
}
