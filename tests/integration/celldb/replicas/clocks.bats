#!/usr/bin/env bats
# One node of three has a wrong clock. It is the only voter, so it leads every log.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/clock"

setup() {
	clock_start
	replicas_start 1 3
}
teardown() { replicas_stop && clock_stop; }

leader_clock() { mesh_on 1 clock_set "$1" celldb gateway stream; }
health_has() { [[ $(mesh_on "$1" cell health 2>&1) == *"$2"* ]]; }

# put TABLE FIRST LAST WHEN: rows that expire then
put() {
	seq "$2" "$3" | sed "s/.*/{\"id\": &, \"until\": \"$(date -u -d "$4" +%FT%TZ)\"}/" |
		db_on 1 -q put "$1"
}
stored() { db_on 1 tables --json | jq ".[] | select(.name == \"$1\").rows"; }

# keeps TABLE: a sweep takes the expired rows, and leaves the ten others
keeps() {
	until_so 30 put "$1" 11 20 '1 minute ago'
	until_so 30 prints 10 stored "$1"
	[ "$(db_on 1 count "$1")" = 10 ]
	db_on 1 get "$1" 1
	# A commit finds the row, too.
	db_on 1 delete "$1" 1
	put "$1" 1 1 '4 hours'
}

@test "a leader whose clock is ahead deletes no live row, and health names it" {
	replicas_build "$BATS_TEST_DIRNAME/hotel.c"
	db_on 1 -q shards 2
	mesh_on 1 ./hotel
	put offer 1 10 '4 hours'
	put booking 1 10 '4 hours'
	leader_clock +8h
	keeps offer
	keeps booking

	mesh_down 1
	mesh_again 1
	keeps offer
	keeps booking
	for i in 1 2 3; do
		until_so 30 health_has $i "the clock of ${name[1]} is 8h 0m ahead of those of 2 nodes"
	done
	leader_clock +0
	for i in 1 2 3; do
		until_so 30 mesh_on $i cell health gateway
	done
}

@test "commits follow a clock that was ahead and is mended" {
	replicas_build "$BATS_TEST_DIRNAME/hotel.c"
	db_on 1 -q shards 2
	leader_clock +8h
	mesh_on 1 ./hotel
	leader_clock +0
	put visit 1 10 '4 hours'
	keeps visit
}

# is_stamped_now TABLE ID: the default of a new row is within an hour of the true time
is_stamped_now() {
	local since
	db_on 1 -q put "$1" id="$2" until=2999-01-01T00:00:00Z
	since=$(date -d "$(db_on 1 get --json "$1" "$2" | jq -r .since)" +%s)
	(((since - EPOCHSECONDS) / 3600 == 0))
}

@test "now() follows a clock that is mended; in raft tables it does not fall behind the mesh" {
	replicas_build "$BATS_TEST_DIRNAME/hotel.c"
	db_on 1 -q shards 2
	leader_clock +8h
	mesh_on 1 ./hotel
	leader_clock +0
	is_stamped_now visit 1
	is_stamped_now offer 1
	leader_clock -8h
	is_stamped_now offer 2
}

# topic NAME RETENTION-MS: a raft topic, with one more message from node 1
topic() {
	mesh_on 1 cell call stream declare \
		"{\"name\": \"$1\", \"settings\": {\"isReplicated\": true, \"retentionMs\": $2}}"
	until_so 30 mesh_on 1 cell stream publish "$1" '{}'
}
messages() { mesh_on 1 cell stream topics "$1" --json | jq '.topics[0].messages // 0'; }

# retention_runs: a whole round over all topics
retention_runs() {
	for _ in 1 2; do
		topic brief 1000
		until_so 30 prints 0 messages brief
	done
}

@test "a clock that is ahead or behind does not shorten the retention of a raft topic" {
	retention_runs
	leader_clock -8h
	topic orders 14400000
	leader_clock +0
	retention_runs
	[ "$(messages orders)" = 1 ]

	topic later 3000
	mesh_down 1
	leader_clock +8h
	mesh_again 1
	until_so 30 prints 0 messages later
	leader_clock +0
	retention_runs
	[ "$(messages orders)" = 1 ]
}
