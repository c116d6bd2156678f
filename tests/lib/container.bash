# Nodes in containers: each is process 1 of its own namespaces, and is not root. Its root folder
# is read-only, and only its volume lasts. For root only; else the test is skipped.
#
#	load "$CELL_TOP/tests/lib/container"
#	setup() { containers_setup; }
#	teardown() { containers_stop; }
#
# $CONTAINER_ROOT is an unpacked image. Without it, a container has this machine's files, and Cell
# from $CONTAINER_PREFIX or the build folder. Container NAME is ${container_pid[NAME]}, has the address
# ${container_ip[NAME]} and the DNS name NAME.test, and its output is in $dir/NAME.log.
# shellcheck disable=SC2154 # mesh_switch sets $switch

load "$CELL_TOP/tests/lib/mesh"

container_uid=4321 container_group=4322 has_fs_group=yes
# A command that is process 1 and runs the node, as with `docker run --init`.
container_init=()

containers_setup() {
	declare -gA container_pid container_ip container_parent
	unshare --mount --pid --fork true 2>/dev/null || skip "no namespaces: for root only"
	mesh_switch
	ip -n "$switch" addr add 10.78.0.254/24 dev hub
	dir=$(folder_new containers)
	mkdir "$dir/root" "$dir/shared"
	chown "$container_uid" "$dir/shared"
	echo 'hosts: files' >"$dir/nsswitch.conf"
	: >"$dir/hosts"
	container_env=(PATH=/usr/bin:/bin CELL_STATEDIR=/volume/node CELL_BUSY_POLL=0 ${CELL_SANDBOX:+"CELL_SANDBOX=$CELL_SANDBOX"})
	container_shown=("$dir/shared")
	[ -z "${CONTAINER_ROOT:-}" ] || return 0
	container_env+=("PATH=${CONTAINER_PREFIX:-$CELL_BUILD}/bin:/usr/bin:/bin")
	container_shown+=("$CELL_TOP" "${CONTAINER_PREFIX:-$CELL_BUILD}")
}

# volume_mount NAME: the kubelet does this at each mount of a volume with fsGroup
volume_mount() {
	mkdir -p "$dir/$1.volume"
	[ -n "$has_fs_group" ] || return 0
	chgrp -hR "$container_group" "$dir/$1.volume"
	find "$dir/$1.volume" ! -type l -exec chmod ug+rw {} +
	find "$dir/$1.volume" -type d -exec chmod ug+x,g+s {} +
}

# container_wire NAME: a new network namespace with a new address, to which NAME.test leads
container_wire() {
	local hosts
	((++n_containers))
	container_ip[$1]=10.78.0.$n_containers
	ip netns add "$switch-$n_containers"
	ip -n "$switch" link add "port$n_containers" master hub up type veth peer name eth0 netns "$switch-$n_containers"
	ip -n "$switch-$n_containers" addr add "${container_ip[$1]}/24" dev eth0
	ip -n "$switch-$n_containers" link set eth0 up
	ip -n "$switch-$n_containers" link set lo up
	hosts=$(grep -v " $1.test\$" "$dir/hosts" || true)
	printf '%s\n%s %s.test\n' "$hosts" "${container_ip[$1]}" "$1" >"$dir/hosts"
}

# container_enter NAME HOST-NAME COMMAND...: in the new namespaces, build the root folder and run it
container_enter() {
	local root=$dir/root path
	hostname "$2"
	mount -t tmpfs -o mode=755 root "$root"
	cd "$root" || return
	mkdir usr etc dev proc run sys tmp volume old
	for path in bin sbin lib lib64; do
		ln -s "usr/$path" .
	done
	mount --bind -o ro "${CONTAINER_ROOT:-}/usr" usr
	mount --bind -o ro "${CONTAINER_ROOT:-}/etc" etc
	mount --bind "$dir/hosts" etc/hosts
	mount --bind "$dir/nsswitch.conf" etc/nsswitch.conf
	mount --rbind /dev dev
	mount -t proc proc proc
	mount -t sysfs -o ro sysfs sys
	mount -t tmpfs tmp tmp
	mount -t tmpfs -o mode=755 run run
	mount --bind "$dir/$1.volume" volume
	for path in "${container_shown[@]}"; do
		mkdir -p ".$path"
		mount --bind "$path" ".$path"
	done
	pivot_root . old
	hash -r
	umount -l /old
	mount -o remount,ro /
	exec "${@:3}"
}

# container_begin NAME [VARIABLE=VALUE...]: a new container on NAME's volume, with a new host name
container_begin() {
	volume_mount "$1"
	container_wire "$1"
	: >"$dir/$1.log"
	container_as=(setpriv --reuid "$container_uid" --regid "$container_uid" --groups "$container_group" env -i "${container_env[@]}")
	nsenter --net="/run/netns/$switch-$n_containers" unshare --mount --uts --pid --fork --kill-child \
		bash -ec "$(declare -p dir container_shown && declare -f container_enter); container_enter \"\$@\"" - \
		"$1" "host$n_containers" "${container_as[@]}" "${@:2}" "${container_init[@]}" cell up --foreground >"$dir/$1.log" 2>&1 3>&- &
	container_parent[$1]=$!
}

# container_await NAME: until its node answers
container_await() {
	until_so 60 grep -qs event=started "$dir/$1.log" || { cat "$dir/$1.log"; return 1; }
	container_pid[$1]=$(pgrep -P "${container_parent[$1]}")
}

container_start() { container_begin "$@" && container_await "$1"; }

# container_exec NAME COMMAND...
container_exec() {
	nsenter --target "${container_pid[$1]}" --mount --uts --net --pid --root --wd "${container_as[@]}" "${@:2}" 3>&-
}

# container_wait NAME: until it has ended; returns its exit status
container_wait() {
	local parent=${container_parent[$1]}
	unset "container_parent[$1]"
	wait "$parent"
}

# container_stop NAME...: SIGTERM, as a runtime sends it; each must exit with 0
container_stop() {
	local name
	for name; do
		kill "${container_pid[$name]}"
	done
	for name; do
		container_wait "$name" || return
	done
}

container_kill() {
	kill -9 "${container_pid[$1]}"
	container_wait "$1" || true
}

# container_sees NAME N: so many nodes are alive there
container_sees() {
	[ "$(container_exec "$1" cell topology --json | jq '[.nodes[] | select(.state == "alive")] | length')" = "$2" ]
}

# container_votes NAME: the consensus cluster there has three members, which vote and answer
container_votes() {
	[ "$(container_exec "$1" cell consensus members --json 2>/dev/null |
		jq '[.members[] | .votes and .answers] | all and length == 3')" = true ]
}

containers_stop() {
	local name i
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || tail -n 40 "$dir"/*.log
	for name in "${!container_parent[@]}"; do
		pkill -9 -P "${container_parent[$name]}" || true
		container_wait "$name" || true
	done
	for ((i = 1; i <= ${n_containers:-0}; i++)); do
		ip netns del "$switch-$i"
	done
	[ -z "${switch:-}" ] || ip netns del "$switch"
	rm -rf "${dir:-}"
}
