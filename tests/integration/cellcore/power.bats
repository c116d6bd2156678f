#!/usr/bin/env bats
# What a node has on its disk when the power fails. A copy of the disk's image shows that.

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir disk after
	truncate -s 256M image
	mkfs.ext4 -q image || skip "no mkfs.ext4"
	mount -o loop,commit=600 image disk || skip "no loop devices: for root only"
	export CELL_RUNDIR=$PWD/disk/run CELL_STATEDIR=$PWD/disk/state
}

teardown() {
	mountpoint -q disk || return 0
	cell -q down || true
	umount -l disk
}

# after_cut COMMAND...: run it in what a power cut would leave now
after_cut() {
	cp image copy
	unshare --mount sh -ec 'mount -o loop copy after; cd after; exec "$@"' - "$@"
}

@test "node.conf is on the disk after cell init" {
	cell -q init --name ada
	after_cut grep -q ada run/node.conf
}

@test "the key is whole once its name is on the disk" {
	cell -q up -t 60s 3>&-
	sync disk/run
	after_cut cmp run/key "$CELL_RUNDIR/key"
}

@test "a node starts with the empty key that an earlier release has left" {
	cell -q init
	install -m 600 /dev/null disk/run/key
	cell -q up -t 60s 3>&-
}

@test "a disabled cell stays disabled, and an enabled one enabled" {
	cell -q up -t 60s 3>&-
	cell -q disable greeter
	after_cut test -e state/.disabled/greeter
	cell -q enable greeter
	after_cut test ! -e state/.disabled/greeter
}

@test "the port that the front door has chosen is on the disk" {
	cell -q up -t 60s 3>&-
	address=$(cell http address)
	after_cut grep -q "${address##*:}" state/http/ports
}
