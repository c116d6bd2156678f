#!/usr/bin/env bats
# Raft tables and sharded tables on three nodes whose disks fill up.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/disks"

teardown() {
	disks_unmount
	replicas_stop
}

# start CELL...: these have the disk that fills up
start() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	mesh_start 3 "replicas = *"
	disks_mount "$@"
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	for i in 1 2 3; do mesh_on "$i" cell -q run celldb; done
	replicas_build "$BATS_TEST_DIRNAME/notes.c"
	mesh_on 1 ./notes
	until_so 60 copies_agree
	full=$(replicas_leader)
	other=$((full % 3 + 1))
	text=$(printf 'x%0120000d' 0)
}

put() { db_on "$1" -q put "$2" "id=$3" "text=$text"; }
copies_agree() {
	db_on 1 replicas | awk 'NR > 1 { n++; bad += $3 !~ /leader|follower/ || $5 != 0 }
		END { exit bad || n < 6 }'
}
leads_nothing() { consensus_on "$other" logs --json | jq -e "all(.logs[]; .leader != \"${name[$1]}\")"; }

# put_rows FIRST LAST: none is refused
put_rows() {
	for id in $(seq "$1" "$2"); do
		put "$other" note "$id"
		put "$((id % 3 + 1))" card "$id"
	done
}

# recovers COUNT: the full node says so, and has all these rows once it has room
recovers() {
	until_so 30 says_full "$full" celldb
	until_so 30 leads_nothing "$full"
	mesh_on "$other" cell health celldb
	[ "$(db_on "$full" count note)" = "$1" ]

	disk_free "$full"
	until_so 60 mesh_on "$full" cell health
	until_so 60 copies_agree
	mesh_down "$other"
	until_so 30 prints "$1" db_on "$full" count note
	until_so 30 prints "$1" db_on "$full" count card
}

@test "tables take writes while the leader's disk is full, beyond a file of its log" {
	start consensus celldb
	disk_fill "$full"
	put_rows 1 6
	for _ in {1..17}; do
		head -c 1000000 /dev/zero | consensus_on "$other" -q put large
	done
	until_so 30 mesh_on "$full" consensus_says '.trouble | test("log waits")?'
	put_rows 7 9
	recovers 9
}

@test "tables take writes while only the leader's celldb has a full disk" {
	start celldb
	disk_fill "$full"
	put_rows 1 9
	recovers 9
}

all_refuse() {
	local i
	for i in 1 2 3 1 2 3 1 2 3; do
		[[ $(put "$i" note 2 2>&1) == *"is full"* ]] || return
		sleep 0.1
	done
}

@test "with all disks full the leads stay, and go to the first node that has room" {
	start consensus celldb
	for i in 1 2 3; do disk_fill "$i"; done
	for i in 1 2 3; do until_so 30 says_full "$i" celldb; done
	until_so 30 logs_are_quiet all_refuse
	db_on 1 delete note 1
	other=$(($(replicas_leader) % 3 + 1))
	disk_free "$other"
	until_so 30 put "$other" note 3
}
