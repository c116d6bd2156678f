#!/usr/bin/env bats
# A backup has all rows, also while their tables move.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() {
	compile_setup
	mesh_up 2
	mesh_up 1
	cell -q run celldb
	project_enter "$BATS_TEST_TMPDIR/bank" bank
	cp "$BATS_TEST_DIRNAME/move/bank.c" .
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o bank bank.c $libs
	./bank open
	./bank pay 1 20 >/dev/null
}
teardown() { mesh_stop; }

# saves_during COMMAND...: make backups until it has ended. A backup may refuse.
saves_during() {
	local n=0 pid
	"$@" 3>&- &
	pid=$!
	while kill -0 $pid 2>/dev/null; do
		cell db -q backup "$((n++)).backup" || true
	done
	wait $pid
	cell db -q backup last.backup
}

# Restore each backup that differs in size, on node 2.
all_are_whole() {
	local file
	for file in $(stat -c '%s %n' ./*.backup | sort -nu | cut -d' ' -f2); do
		echo "$file"
		rm -rf "${home[2]}/state/celldb"
		mesh_on 2 cell db -q restore "$file"
		mesh_on 2 cell -q run celldb
		mesh_on 2 cell db -q replicate bank/account --to local --force
		[ "$(mesh_on 2 ./bank say)" = '20 20' ]
		mesh_on 2 cell -q retire celldb
	done
}

@test "a lone node becomes a server" {
	cell db -q replicate account --to raft
	cell -q retire celldb
	cell -q init --server "${ip[1]}"
	until_so 60 servers_vote 1 1
	cell db -q backup first.backup
	all_are_whole
}

modes_change() {
	local mode
	for mode in raft local raft local raft local; do
		cell db -q replicate account --to $mode || return
	done
}

@test "tables change their mode" {
	saves_during modes_change
	all_are_whole
}

modes_change_until() {
	until [ -e "$1" ]; do
		modes_change || return
	done
}
mesh_refuses() { mesh_on 2 cell -q backup --mesh --force mesh.tar 2>&1 | grep 'table bank/.* was moved'; }

@test "the backup of a mesh fails if a table moves on another server meanwhile" {
	cell -q init --server "${ip[1]}"
	servers_join 2
	servers_at 1
	until_so 60 mesh_on 2 cell -q backup --mesh mesh.tar
	modes_change_until enough 3>&- &
	mover=$!
	until_so 90 mesh_refuses
	touch enough
	wait $mover
	mesh_on 2 cell -q backup --mesh --force mesh.tar
}

@test "backups that start together wait for each other" {
	local pids round i
	for round in {1..10}; do
		pids=()
		for i in {1..6}; do
			cell db -q backup "$round-$i.backup" 3>&- &
			pids+=($!)
		done
		for i in "${pids[@]}"; do wait "$i"; done
	done
	all_are_whole
}
