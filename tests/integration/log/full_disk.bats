#!/usr/bin/env bats
# The log on a disk that fills up.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/disks"

teardown() {
	node_stop
	disks_unmount
}

@test "health is red while the disk is full, and green afterwards without another line" {
	local disk=$BATS_TEST_TMPDIR/disk
	mkdir "$disk"
	mount -t tmpfs -o size=64M,mode=755 tmpfs "$disk" 2>/dev/null || skip "no small disk: for root only"
	mounted=("$disk")
	TMPDIR=$disk node_start 'log = log'
	until_so 30 cell health log
	disk_shrink "$disk"
	cell -q run greeter
	until_so 30 eval '! cell health log'
	mount -o remount,size=64M "$disk"
	until_so 10 cell health log
}
