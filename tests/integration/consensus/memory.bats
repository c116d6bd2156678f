#!/usr/bin/env bats
# The memory of a member stops growing.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	mesh_start 2
	consensus_start 2
}
teardown() { mesh_stop; }

anonymous_kib() { awk '/^RssAnon/ { print $2 }' "/proc/$(mesh_on "$1" node_pids consensus)/status"; }

@test "the leader and a follower keep only the end of 24 MiB of log in memory" {
	[[ $(ldd "$CELL_BUILD/cells/consensus/consensus") != *san.so* ]] || skip "a sanitizer keeps freed memory"
	for _ in {1..256}; do
		head -c 96K /dev/zero | cell -q consensus put key
	done
	for i in 1 2; do
		echo "node $i: $(anonymous_kib "$i") KiB"
		[ "$(anonymous_kib "$i")" -lt $((16 * 1024)) ]
	done
}
