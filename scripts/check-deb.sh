#!/bin/sh
# Build the packages in a clean Debian, and use them in another one that runs systemd.
set -eu

usage() {
	cat <<'TXT'
usage: check-deb.sh [-h] [-k FOLDER] [bookworm|trixie]

Makes two roots of that Debian release (bookworm) with debootstrap. In the first, it builds
the packages of the last commit, runs lintian, and builds those of the last release (`base` in
.ci/state). In the second, it boots systemd and runs the scripts of tests/integration/deb.
Needs root, git's history, and the mirror that apt uses.

  -k FOLDER   keep the roots there; use the build root and the release's packages again next time

Both builds share a compiler cache: CCACHE_DIR if that is set.
TXT
}

work=
while getopts hk: option; do
	case $option in
	h) usage; exit 0 ;;
	k) work=$(realpath -m "$OPTARG") ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
release=${1:-bookworm}
case $release in bookworm | trixie) ;; *) usage >&2; exit 2 ;; esac
[ "$(id -u)" -eq 0 ] || { echo 'check-deb: this needs root' >&2; exit 1; }
cd "$(dirname "$0")/.."
umask 022
PATH=$PATH:/usr/sbin:/sbin

git() { command git -c safe.directory='*' "$@"; }

base=$(sed -n 's/^base=\([0-9a-f]*\).*/\1/p' .ci/state)
released=$(git rev-parse -q --verify "$base^{commit}") || {
	echo "check-deb: this clone lacks the commit \"$base\" of .ci/state; run: git fetch --unshallow" >&2
	exit 1
}
latest=$(git rev-parse HEAD)

# /tmp may be in memory, or forbid devices.
temp=$(mktemp -d /var/tmp/cell-check-deb.XXXXXX)
work=${work:-$temp}
systemd=
clean_up() {
	if [ -n "$systemd" ]; then
		kill -KILL "$systemd" 2>/dev/null || true
		wait
	fi
	rm -rf --one-file-system "$temp"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# step TITLE COMMAND...: the output is shown only if the command fails
step() {
	printf '  DEB   %s' "$1"
	shift
	began=$(date +%s)
	"$@" >"$temp/log" 2>&1 </dev/null || {
		echo ': failed'
		tail -n 200 "$temp/log"
		exit 1
	}
	echo " ($(($(date +%s) - began)) s)"
}

# download COMMAND...: a mirror may fail for a moment
download() {
	"$@" || { sleep 10 && "$@"; } || { sleep 30 && "$@"; }
}

in_root() {
	root=$1
	shift
	sh scripts/container.sh run "$work/$root" "$@"
}

make_base() {
	[ -d "$work/base" ] || download sh scripts/container.sh create "$work/base" "$release"
}

# The root gets this machine's yffi, as Debian's Rust cannot build it.
copy_yffi() {
	ls /usr/local/lib/pkgconfig/yffi-*.pc || return 0
	cp -R --parents /usr/local/lib/yffi-* /usr/local/lib/pkgconfig/yffi-*.pc "$work/build"
}

# make_build_root COMMIT: all commits are built in /src, so that the cache serves both
make_build_root() {
	[ -d "$work/build" ] || cp -a "$work/base" "$work/build" || return
	rm -rf "$work/build/src"
	git init -q "$work/build/src" &&
		git -C "$work/build/src" fetch -q --depth 1 "$PWD" "$1" &&
		git -C "$work/build/src" checkout -q "$1" &&
		copy_yffi &&
		download in_root build sh /src/scripts/install-deps.sh deb &&
		download in_root build apt-get install -y lintian ccache
}

# build FOLDER: put the packages there. Nobody downloads them, so they get the quickest compression.
build() {
	in_root build env CCACHE_DIR=/var/cache/ccache PATH=/usr/lib/ccache:/usr/bin:/bin \
		DPKG_DEB_COMPRESSOR_LEVEL=1 make -C /src deb &&
		mkdir "$1" &&
		cp "$work"/build/src/build/deb/*.deb "$1"
}

build_release() {
	[ ! -d "$work/$released" ] || return 0
	make_build_root "$released" &&
		build "$temp/release" &&
		mv "$temp/release" "$work/$released"
}

# Errors and warnings fail the check. Lesser remarks are shown.
lint() {
	in_root build sh -c 'lintian --allow-root --display-info --pedantic \
		--fail-on error,warning /src/build/deb/*.changes'
}

# The tests have no network, so all that they install is downloaded now.
make_test_root() {
	rm -rf "$work/test"
	cp -a "$work/base" "$work/test" &&
		cp -R tests/integration/deb "$work/test/check" &&
		cp README.md "$work/test/check" &&
		cp -R "$temp/new" "$work/test/check/new" &&
		cp -R "$work/$released" "$work/test/check/release" &&
		echo node1 >"$work/test/etc/hostname" &&
		echo '127.0.0.1 localhost node1' >"$work/test/etc/hosts" &&
		download in_root test apt-get install -y systemd sudo jq &&
		download in_root test sh -c 'apt-get install -y --download-only /check/new/*.deb' &&
		download in_root test sh -c 'apt-get install -y --download-only /check/release/*.deb'
}

booted() {
	sh scripts/container.sh enter "$systemd" "$@"
}

boot() {
	mkfifo "$temp/pid"
	sh scripts/container.sh boot "$work/test" >"$temp/pid" &
	read -r systemd <"$temp/pid" || return
	for _ in $(seq 600); do
		! booted systemctl is-active --quiet multi-user.target 2>/dev/null || return 0
		sleep 0.2
	done
	booted systemctl list-jobs
	return 1
}

story() {
	booted timeout 600 sh -x "/check/$1" || {
		booted journalctl --no-pager --lines 25 --unit cellcore.service
		return 1
	}
}

step "debootstrap $release" make_base
step 'build dependencies' make_build_root "$latest"
step 'make deb' build "$temp/new"
step lintian lint
sed 's/^/          /' "$temp/log"
# It comes second, or its build dependencies could hide one that the last commit lacks.
step "the packages of $base" build_release
step 'a second root' make_test_root
step systemd boot
for script in tests/integration/deb/[0-9]-*.sh; do
	step "$(sed -n '2s/^# \(.*\)\.$/\1/p' "$script")" story "${script##*/}"
	sed -n 's/^seen: /          /p' "$temp/log"
done
echo "check-deb: the packages work on $release"
