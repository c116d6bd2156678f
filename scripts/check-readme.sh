#!/bin/sh
# Type the README's first two commands in a Debian that has only git and make.
set -eu

usage() {
	cat <<'TXT'
usage: check-readme.sh [-h] [bookworm|trixie]

Makes a bare root of that Debian release (bookworm), and clones the last commit into it.
There it runs `make run-mesh`, calls the greeter, and runs `make test`.
Needs root, and the mirror that apt uses.
TXT
}

release=${1:-bookworm}
case $release in
bookworm | trixie) ;;
-h) usage; exit 0 ;;
*) usage >&2; exit 2 ;;
esac
[ "$(id -u)" -eq 0 ] || { echo 'check-readme: this needs root' >&2; exit 1; }
cd "$(dirname "$0")/.."
umask 022

# /tmp may be in memory, or forbid devices.
work=$(mktemp -d /var/tmp/cell-check-readme.XXXXXX)
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM

fail() {
	tail -n 200 "$work/log"
	echo "check-readme: $*" >&2
	exit 1
}

# inside LINE: run a line of shell in the clone. Its output goes to $work/log.
inside() {
	began=$(date +%s)
	sh scripts/container.sh run "$work/root" sh -c "cd /src && $1" >"$work/log" 2>&1 </dev/null ||
		fail "failed: $1"
	echo "check-readme: $1 ($(($(date +%s) - began)) s)"
}

sh scripts/container.sh create "$work/root" "$release" >"$work/log" 2>&1 || fail 'cannot make the root'
git -c safe.directory='*' clone -q --no-local --depth 1 . "$work/root/src"
inside 'apt-get install -y git make'

inside 'make run-mesh && build/bin/cell greeter Ada && make stop-mesh'
grep -qx 'Hello, Ada!' "$work/log" || fail 'the greeter did not answer'
! grep -E 'not found|No such file' "$work/log" || fail 'make used a tool before it installed it'
[ "$(wc -l <"$work/log")" -le 100 ] || fail 'make run-mesh prints more than 100 lines'

packages_count() { grep -cx 'Status: install ok installed' "$work/root/var/lib/dpkg/status"; }
before=$(packages_count)
# The README leaves the mesh running.
inside 'make run-mesh && make test'
added=$(($(packages_count) - before))
echo "check-readme: make test installed $added packages"
[ "$added" -lt 60 ] || fail 'make test must install under 60 packages'
sed -n '/^  skip /p; /^Left out with/p; $p' "$work/log"
# This story reads /proc/locks, which shows less in a container.
inside 'sh tests/run.sh tests/integration/cell/backup.bats'
