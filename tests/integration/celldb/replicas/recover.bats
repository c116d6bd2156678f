#!/usr/bin/env bats
# A cluster loses its majority for good.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

# fill I: the tables of vault.c, with rows
fill() {
	replicas_build "$BATS_TEST_DIRNAME/vault.c" vault -DALL
	db_on "$1" -q shards 4
	mesh_on "$1" ./vault 2>/dev/null
	db_on "$1" -q put card id=1 pin=opensesame >/dev/null
	seq 30 | sed 's/.*/{"id": &, "coins": 10, "pin": "box&"}/' | db_on "$1" -q put box
}

cards_on() { db_on "$1" scan card --json | jq -r .pin | xargs; }
has_cards() { [ "$(cards_on "$1" 2>/dev/null)" = "$2" ]; }
has_boxes() { [ "$(db_on "$1" count box 2>/dev/null)" = "$2" ]; }
is_placed() { consensus_on 1 logs --json | jq -e '.logs | length == 5 and all(.is_moving | not)'; }
is_unwell() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }
has_copies() { [[ $(db_on "$1" verify 2>/dev/null) == "$2 copies compared; "* ]]; }

@test "one copy makes a new cluster, and an old member that was ahead takes its rows" {
	replicas_start 3 3
	fill 1
	until_so 30 has_copies 1 15
	mesh_kill 1
	until_so 30 db_on 2 -q put card id=2 pin=lost
	# After a kill, its latest rows would be only in the log of consensus.
	mesh_down 2
	mesh_kill 3
	replicas_revive 1 node
	run -4 db_on 1 get card 1

	until_so 30 consensus_on 1 recover
	until_so 30 has_cards 1 opensesame
	until_so 30 has_boxes 1 30
	db_on 1 -q put card id=3 pin=new

	for i in 2 3; do
		replicas_revive $i node
		[[ $(until_so 30 eval "mesh_on $i cell consensus reset 2>&1") == *'may lack the last seconds'* ]]
	done
	consensus_wait 3
	until_so 60 has_copies 1 15
	has_cards 2 "opensesame new"
	until_so 30 eval "db_on 2 replicate | grep -E '^aside/raft.* card +2$'"
	[[ $(db_on 2 replicate 2>&1) == *'If this node was killed, it lacks the last commits'* ]]
	# A new copy has its rows before it has its vote.
	until_so 30 is_placed

	# The log soon passes the copy's last index, but with other entries.
	for pin in {1..40} new; do db_on 1 -q put card id=3 pin="$pin" >/dev/null; done
	replicas_kill 2 celldb
	replicas_revive 2 celldb
	until_so 30 is_unwell 2 "the cluster may lack commits that are in aside/raft."
	folder=$(db_on 2 replicate 2>/dev/null | grep -om1 '^aside/raft[.0-9]*')
	until_so 30 db_on 2 replicate --from "$folder" --add
	has_cards 1 "opensesame lost new"
	# The shards had nothing new.
	[ "$(db_on 2 replicate --json | jq -c '[.tables[].is_old_copy] | unique')" = '[true]' ]
	until_so 30 mesh_on 2 cell -q health celldb

	mesh_kill 1
	until_so 30 has_cards 3 "opensesame lost new"
	until_so 30 has_boxes 3 30
}

@test "a shard that the survivor lacks is not taken for empty, and a backup brings it back" {
	replicas_start 4 4
	fill 1
	until_so 30 is_placed
	db_on 1 -q backup all.backup --keys all.keys
	# Twelve copies are on four nodes, so one of them lacks a shard.
	for survivor in 1 2 3 4; do
		consensus_on $survivor logs --json | jq -e '.logs | all(.is_here)' || break
	done
	until_so 30 has_cards $survivor opensesame
	for i in 1 2 3 4; do [ $i = $survivor ] || mesh_kill $i; done
	# An owner takes some time, so this is the older trouble.
	until_so 30 is_unwell $survivor database
	until_so 30 consensus_on $survivor recover
	until_so 30 has_cards $survivor opensesame
	is_refused() { [[ $(db_on "$survivor" count box 2>&1) == *"were lost when the cluster was recovered"* ]]; }
	until_so 30 is_refused
	until_so 30 is_unwell $survivor "were lost when"

	for log in $(consensus_on $survivor logs --json | jq '.logs[] | select(.name | startswith("shard-")).log'); do
		consensus_on $survivor drop "$log"
	done
	mesh_on $survivor cell -q disable celldb
	db_on $survivor -q restore all.backup --keys all.keys --only sharded
	mesh_on $survivor cell -q enable celldb
	until_so 60 has_boxes $survivor 30
	[ "$(db_on $survivor get box 7 --json | jq -r .pin)" = box7 ]
}

@test "a backup is restored into a cluster, and reaches all copies" {
	replicas_start 3 3
	fill 1
	db_on 1 -q backup all.backup --keys all.keys
	db_on 1 -q put card id=2 pin=later
	db_on 1 -q drop --force card
	db_on 1 -q drop --force box
	mesh_on 2 cell -q disable celldb
	db_on 2 -q restore all.backup --keys all.keys --only raft --only sharded
	mesh_on 2 cell -q enable celldb
	until_so 60 has_cards 3 opensesame
	until_so 60 has_boxes 3 30
	until_so 30 has_copies 3 15
}
