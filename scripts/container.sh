#!/bin/sh
# Make a bare Debian, and run a command or systemd in it.
set -eu

usage() {
	cat <<'TXT'
usage: container.sh create ROOT [RELEASE]
       container.sh run ROOT COMMAND...
       container.sh boot ROOT
       container.sh enter PID COMMAND...

  create  makes the new folder ROOT a bare Debian of RELEASE (bookworm), with debootstrap and
          the mirror that apt uses. Its apt asks nothing, and omits recommended packages.
  run     runs COMMAND in ROOT, with its own processes and mounts, in this machine's network
  boot    runs systemd in ROOT, also with its own network and cgroups. It prints the pid
          of systemd, and returns when that has ended (kill -s RTMIN+4 PID, or KILL).
  enter   runs COMMAND beside that systemd

Needs root. No mount or process stays behind. The container protects the machine from
mistakes, not from attacks. If CCACHE_DIR is set, `run` mounts it as /var/cache/ccache.
TXT
}

# create ROOT RELEASE: ROOT appears only when it is whole
create() {
	[ ! -e "$1" ] || { echo "container: $1 exists already" >&2; exit 1; }
	sh "$(dirname "$0")/install-deps.sh" check-deb
	umask 022
	mkdir -p "$(dirname "$1")"
	new=$(mktemp -d "$1.XXXXXX")
	trap 'rm -rf --one-file-system "$new"' EXIT
	trap 'exit 130' INT TERM
	chmod 755 "$new"
	# shellcheck disable=SC2016 # apt expands it
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
	PATH=$PATH:/usr/sbin:/sbin debootstrap --variant=minbase "$2" "$new" ${mirror:+"$mirror"}
	# Without recommended packages, a missing dependency shows.
	{
		apt-config dump Acquire::http Acquire::https
		echo 'APT::Install-Recommends "false"; APT::Get::Assume-Yes "true";'
		echo 'Acquire::Retries "5"; Acquire::Languages "none"; DPkg::Use-Pty "false";'
	} >"$new/etc/apt/apt.conf.d/50check"
	echo force-unsafe-io >"$new/etc/dpkg/dpkg.cfg.d/check"
	sh "$0" run "$new" apt-get update --error-on=any
	mv "$new" "$1"
}

# clean COMMAND...: replace this shell with COMMAND, in a small environment
clean() {
	exec env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 \
		container=other DEBIAN_FRONTEND=noninteractive "$@"
}

mount_dev() {
	mount -t tmpfs -o mode=755 tmpfs dev
	for device in null zero full random urandom tty; do
		cp -a "/dev/$device" dev/
	done
	mkdir dev/pts
	mkdir -m 1777 dev/shm
	mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
	ln -s pts/ptmx dev/ptmx
	ln -s /proc/self/fd dev/fd
	ln -s fd/0 dev/stdin
	ln -s fd/1 dev/stdout
	ln -s fd/2 dev/stderr
}

# The kernel's settings are read-only, or systemd would change them for the whole machine.
# bwrap needs /proc/sys/user, and may mount a /proc only if one without such covers exists.
mount_proc() {
	mount -t proc proc proc
	mount --bind proc/sys proc/sys
	mount --bind proc/sys/user proc/sys/user
	mount -o remount,bind,ro proc/sys
	mkdir -p dev/.whole/proc
	chmod 700 dev/.whole
	mount -t proc proc dev/.whole/proc
}

# become COMMAND...: make this folder the root. A chroot would not do, as it forbids user namespaces
become() {
	pivot_root . mnt
	umount -l /mnt
	clean setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-syslog,-audit_control "$@"
}

prepare() {
	mount --bind "$1" "$1"
	cd "$1"
	mount_dev
	mount_proc
	mount -t sysfs -o ro sysfs sys
	mount -t tmpfs -o mode=755 tmpfs run
}

boot() {
	mount=$(findmnt -n -f -t cgroup2 -o TARGET) || {
		echo 'container: systemd needs cgroups of version 2' >&2
		exit 1
	}
	group=$mount$(sed -n 's/^0:://p' /proc/self/cgroup)/container-$$
	mkdir "$group"
	trap 'find "$group" -depth -type d -exec rmdir {} +' EXIT
	sh -c 'echo 0 >"$0/cgroup.procs" && exec "$@"' "$group" \
		unshare --mount --pid --net --ipc --uts --cgroup --kill-child sh "$0" inside-boot "$1"
}

case ${1:-}:$# in
-h:*) usage ;;
*:[01])
	usage >&2
	exit 2
	;;
create:[23]) create "$(realpath -m "$2")" "${3:-bookworm}" ;;
run:*)
	shift
	exec unshare --mount --pid --ipc --uts --kill-child sh "$0" inside-run "$@"
	;;
inside-run:*)
	shift
	prepare "$1"
	if [ -n "${CCACHE_DIR:-}" ]; then
		mkdir -p var/cache/ccache
		mount --bind "$CCACHE_DIR" var/cache/ccache
	fi
	shift
	become "$@"
	;;
boot:2) boot "$2" ;;
inside-boot:2)
	# /proc is still the machine's, and has our pid as the machine sees it.
	read -r pid _ </proc/self/stat
	prepare "$2"
	mount -t cgroup2 cgroup2 sys/fs/cgroup
	echo "$pid"
	become /lib/systemd/systemd >&2
	;;
enter:*)
	pid=$2
	shift 2
	clean nsenter --target "$pid" --mount --pid --net --ipc --uts --root --wd "$@"
	;;
*)
	usage >&2
	exit 2
	;;
esac
