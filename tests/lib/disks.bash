# Helpers for stories of a consensus cluster whose real disks fill up. For root only.
# shellcheck disable=SC2154 # mesh.bash sets $home

# disks_mount CELL...: on each node, these cells share a disk of their own. Before they start.
disks_mount() {
	local folder cell
	for folder in "${home[@]}"; do
		mkdir "$folder/disk"
		mount -t tmpfs -o size=1G tmpfs "$folder/disk" 2>/dev/null ||
			skip "no small disk: for root only"
		mounted+=("$folder/disk")
		for cell; do
			mkdir -p "$folder/disk/$cell" "$folder/state/$cell"
			mount --bind "$folder/disk/$cell" "$folder/state/$cell"
			mounted+=("$folder/state/$cell")
		done
	done
}
# disks_unmount: before mesh_stop
disks_unmount() { [ ${#mounted[@]} -eq 0 ] || umount -l "${mounted[@]}"; }

# disk_fill I: node I's disk has no byte left, until disk_free I
disk_fill() { until_so 20 disk_shrink "${home[$1]}/disk"; }
disk_shrink() { mount -o "remount,size=$(df -k --output=used "$1" | tr -dc 0-9)k" "$1"; }
disk_free() { mount -o remount,size=1G "${home[$1]}/disk"; }

# says_full I CELL: that cell is unhealthy, and says why
says_full() {
	local said
	! said=$(mesh_on "$1" cell health "$2" 2>&1) || return
	[[ $said == *full*room* ]]
}

# logs_are_quiet COMMAND...: no named log gets an entry while it runs. Each election adds one.
logs_are_quiet() {
	local before
	before=$(logs_commits) || return
	"$@" || return
	[ "$(logs_commits)" = "$before" ]
}
logs_commits() { consensus_on 1 logs --json | jq -e '.logs[].committed'; }
