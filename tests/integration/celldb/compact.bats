#!/usr/bin/env bats
# cell db compact. $ROWS changes the size: each row has 10 kB.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/disks"

rows=${ROWS:-1500}

teardown() {
	disks_unmount
	replicas_stop
}

# start MODE: a large table and a small one
start() {
	cat >notes.c <<-C
		#include <cell/cell.h>
		struct [[db::table(replicate = "$1")]] large { [[db::key]] uint64_t id; const char *text; };
		struct [[db::table(replicate = "$1")]] small { [[db::key]] uint64_t id; const char *text; };
		int main(void)
		{
			struct cell_call *call = cell_open("notes");
			int r = large_put(call, &(struct large){ 1, "" });
			return cell_exit(call, r ?: small_put(call, &(struct small){ 1, "" }));
		}
	C
	replicas_build notes.c "$1"
	mesh_on 1 "./$1"
	fill large "$rows"
	fill small 20
	# This brings all rows into the files.
	db_on 1 verify
}
# shellcheck disable=SC2046 # a list of numbers
fill() { printf "{\"id\": %d, \"text\": \"$(printf %10000s x)\"}\n" $(seq "$2") | db_on 1 put "$1"; }
kib_on() { find "${home[$1]}/state/celldb" -name data.mdb -exec du -kc {} + | awk 'END { print $1 }'; }

# gives_back I: both the rows and their changes
gives_back() {
	local before
	before=$(kib_on "$1")
	db_on "$1" compact
	echo "from $before to $(kib_on "$1") KiB"
	((before - $(kib_on "$1") > rows * 20))
}

@test "each copy of a raft table gives a dropped table's room back, while a writer goes on" {
	replicas_start 3 3
	start raft
	db_on 1 drop large --force
	(for _ in {1..10}; do fill small 1; done) 3>&- &
	for i in 1 2 3; do gives_back "$i"; done
	wait $!
	db_on 1 verify
	[ "$(db_on 2 count small)" = 20 ]
}

@test "it works on a full disk, and a file with holes still takes deletes on one" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	mesh_start 1
	disks_mount celldb
	start local
	disk_fill 1
	db_on 1 drop large --force
	gives_back 1
	db_on 1 stats --json | jq -e '.file_bytes < 2e6 and .changes == 21'
	# These rows are still in the journal when the disk fills.
	fill small 20
	disk_fill 1
	db_on 1 delete small --where 'id > 5'
	db_on 1 verify
	[ "$(db_on 1 count small)" = 5 ]
}
