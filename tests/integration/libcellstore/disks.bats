#!/usr/bin/env bats
# celldb and consensus on real file systems that another program has filled.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

teardown() {
	node_stop
	[ -z "${disk:-}" ] || umount "$disk"
}

# disk_make TYPE SIZE: $disk holds the state of the node
disk_make() {
	[ "$(id -u)" -eq 0 ] || skip "only root mounts a disk"
	cd "$BATS_TEST_TMPDIR" || return
	truncate -s "$2" image
	mkdir disk
	"mkfs.$1" -q image >/dev/null
	mount -o loop image disk || skip "no $1 on a loop device here"
	disk=$PWD/disk
	export NODE_STATE=$disk/state NODE_NAME=disk$$
}

# The syncs make the file system give out what it had held back.
disk_fill() {
	for size in 1M 64k 4k 4k; do
		dd if=/dev/zero of="$disk/filler" bs=$size oflag=append conv=notrunc 2>/dev/null || true
		sync -f "$disk"
	done
}

# As the first release left it: the folder's files are copied on write.
make_old() {
	cp -r --reflink=never --preserve=mode,ownership "$1" old
	rm -r "$1"
	cp -r --preserve=mode,ownership old "$1"
	rm -r old
	run -1 grep '^-[^ ]*C' <(lsattr -R "$1")
}

library_unpack() {
	mkdir -p "$NODE_STATE/celldb"
	tar -xzf "$CELL_TOP/tests/formats/store-1/state.tar.gz" -C "$NODE_STATE/celldb"
}

kv() { cell consensus --retry 30s --timeout 30s "$@"; }

# reads_and_deletes N: in both cells
reads_and_deletes() {
	cell db get book "$1"
	cell db delete book "$1"
	kv get "k$1"
	kv delete "k$1"
}

@test "a full btrfs takes reads and deletes, in new stores and in old ones" {
	disk_make btrfs 320M
	node_start
	consensus_start_alone
	for i in 50 51; do kv put "k$i" 1; done
	cell -q retire consensus
	make_old "$NODE_STATE/consensus"
	library_unpack
	cell -q run consensus
	cell -q run celldb
	disk_fill
	reads_and_deletes 50
	cell -q retire consensus
	cell -q retire celldb
	disk_fill
	cell -q run consensus
	reads_and_deletes 51
	run -1 grep -rE 'SIGBUS|Bus error|copy_on_write' "$dir/log" "$CELL_RUNDIR/log"
}

@test "an old store on a btrfs that is full already can be read" {
	disk_make btrfs 128M
	library_unpack
	node_start
	cell -q run celldb
	cell -q retire celldb
	make_old "$NODE_STATE/celldb"
	disk_fill
	cell db get book 2
	grep -rq 'copy_on_write.*data.mdb' "$CELL_RUNDIR/log"
}

@test "a store that cannot write its table of readers says so" {
	disk_make btrfs 128M
	node_start
	cell -q run celldb
	cell -q retire celldb
	# A snapshot shares the blocks, so they are copied on write once more.
	btrfs -q subvolume snapshot "$disk" "$disk/snapshot"
	disk_fill
	run ! cell run celldb
	[[ $output == *"lock.mdb"*"make room"* ]]
}
