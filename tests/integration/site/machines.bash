# The machines of the shop's servers. Machine I has an ext4 of its own at $work/I. For root only.
# The disks' images are in memory, so that the fast clock does not make a sync look slow.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

images=$work/images

# machine_new: an empty node, as number $newest
machine_new() {
	if [ ! -d "$images" ]; then
		mkdir "$images"
		mount -t tmpfs tmpfs "$images" 2>/dev/null || skip "no small disk: for root only"
		# The proxies' sockets must not lie on a machine's disk.
		wires=$(folder_new wires)
	fi
	truncate -s 2G "$images/$((++newest))"
	mkfs.ext4 -q -m 0 -J size=16 -E lazy_journal_init "$images/$newest"
	machine_mount "$newest" || skip "no loop devices"
	TMPDIR=$work/$newest mesh_up "$newest"
	# The story wrote this file, so the node need not sync it.
	sync "$CELL_RUNDIR/node.conf"
}

machine_mount() { mkdir "$work/$1" && mount -o loop,noinit_itable "$images/$1" "$work/$1"; }

# The sandboxes of other nodes have copies of the mount. Those go with the folder.
machine_unmount() { umount -l "$work/$1" && rmdir "$work/$1"; }

machines_unmount() {
	local i
	for ((i = 1; i <= ${newest:-0}; i++)); do
		! mountpoint -q "$work/$i" || machine_unmount "$i"
	done
	! mountpoint -q "$images" || umount -l "$images"
}

# machine_discard I: it is lost for good
machine_discard() {
	mesh_kill "$1"
	machine_unmount "$1"
	rm "$images/$1"
	unset "cores[$1]"
}

# machine_fill I: its disk has no block left, until $work/I/filler is removed
machine_fill() {
	! fallocate -l 2G "$work/$1/filler" 2>/dev/null || return
	(($(stat -f -c %a "$work/$1") < 1024))
}

# machines_power_off I...: at the same moment. Their disks lose all that was not synced.
machines_power_off() {
	local i
	mesh_kill "$@"
	for i; do
		power_cut "$work/$i"
	done
	for i; do
		machine_unmount "$i"
		until_so 60 prints '' losetup --associated "$images/$i"
	done
}

machines_power_on() {
	local i
	for i; do
		machine_mount "$i"
		mesh_again "$i"
	done
}

# machines_freeze I...: all their processes stand still, until machines_thaw
machines_freeze() { frozen=$(mesh_freeze "$@"); }
machines_thaw() {
	frozen_signal CONT
	frozen=
}
# shellcheck disable=SC2086 # several, of which some may have ended
frozen_signal() { kill "-$1" ${frozen:-} 2>/dev/null || true; }

# machine_snapshot I FILE: an image of its disk, as a hypervisor takes it
machine_snapshot() {
	local status=0
	fsfreeze --freeze "$work/$1"
	cp "$images/$1" "$2" || status=$?
	fsfreeze --unfreeze "$work/$1"
	return "$status"
}
