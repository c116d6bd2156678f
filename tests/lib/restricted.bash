# Runs a command in a restricted container: its own processes, network and read-only root, with one
# volume. Nobody in it can mount, make a namespace or write to a cgroup. It needs root.
#
#	restricted_run UID VOLUME COMMAND...
#
# The volume has the same path inside, and becomes UID's. All processes end with the command.

restricted_setup() {
	[ "$(id -u)" -eq 0 ] || skip "not root"
	unshare --mount --pid --net --fork true 2>/dev/null || skip "no namespaces here"
	cell-sandbox --check --landlock >/dev/null 2>&1 || skip "no Landlock here"
}

# restricted_root ROOT VOLUME: the files. Even the tree's parents may be closed outside.
restricted_root() {
	local root=$1 volume=$2 path
	mount -t tmpfs -o mode=755 root "$root"
	mkdir "$root/proc" "$root/dev" "$root/tmp"
	for path in /bin /sbin /lib /lib64 /usr /opt /etc "$CELL_TOP" "$CELL_BUILD"; do
		if [ -L "$path" ]; then
			cp -P --parents "$path" "$root"
		elif [ -d "$path" ]; then
			mkdir -p "$root$path"
			mount --rbind -o ro "$path" "$root$path"
		fi
	done
	mkdir -p "$root$volume"
	mount --bind "$volume" "$root$volume"
	# `cell test` takes only a short TMPDIR.
	ln -s "$volume/tmp" "$root/scratch"
	mount --rbind /dev "$root/dev"
	mount -t proc proc "$root/proc"
	mount -o remount,ro "$root"
}

# In a chroot the kernel refuses user namespaces. Root keeps the usual capabilities of a container.
restricted_enter() {
	local root=$1 uid=$2 volume=$3
	shift 3
	umask 022
	restricted_root "$root" "$volume"
	ip link set lo up
	exec chroot "$root" setpriv --reuid="$uid" --regid=0 --clear-groups \
		--bounding-set=-all,+chown,+dac_override,+fowner,+kill,+setuid,+setgid \
		env -C "$PWD" TMPDIR=/scratch "$@"
}

restricted_run() {
	local root status=0
	root=$(mktemp -d)
	mkdir -p "$2/tmp"
	chown -hR "$1" "$2"
	setpriv --pdeathsig KILL unshare --mount --pid --net --fork --kill-child bash -ec \
		"$(declare -f restricted_root restricted_enter)"'; restricted_enter "$@"' - "$root" "$@" 3>&- || status=$?
	rmdir "$root"
	return "$status"
}
