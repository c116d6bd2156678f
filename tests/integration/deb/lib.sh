# Helpers for the numbered scripts. scripts/check-deb.sh runs those in order, as root, in a
# clean Debian with systemd. The packages are in /check/new, and the last release in /check/release.
# shellcheck shell=sh
set -eu
cd /

# shellcheck disable=SC2034 # the scripts use it
packages=$(basename -a /check/new/*.deb | cut -d_ -f1 | paste -sd' ')

# seen TEXT: a line for the report
seen() { echo "seen: $*"; }

# says TEXT COMMAND...: it succeeds, and prints TEXT
says() {
	text=$1
	shift
	"$@" >/tmp/said 2>&1 || { cat /tmp/said; return 1; }
	has "$text"
}

# refuses TEXT COMMAND...: it fails, and prints TEXT
refuses() {
	text=$1
	shift
	! "$@" >/tmp/said 2>&1 || { cat /tmp/said; return 1; }
	has "$text"
}

# has TEXT: the last of these commands printed it
has() { grep -F -- "$1" /tmp/said || { cat /tmp/said; return 1; }; }

# soon COMMAND...: wait until it succeeds, at most a minute
soon() {
	deadline=$(($(date +%s) + 60))
	until "$@"; do
		[ "$(date +%s)" -lt "$deadline" ] || return 1
		sleep 0.1
	done
}

as_ada() { runuser -l ada -c "set -e; $1"; }

node_pid() { systemctl show --value --property MainPID cellcore.service; }

# pid_of CELL: of its ready instance; fails if there is none
pid_of() { cell ps --json "$1" | jq -e '.instances[] | select(.state == "ready") | .pid'; }

# files: what a package could leave behind
files() {
	find /etc /usr /var/lib /var/log /run /tmp \
		\( -name 'cell*' -o -name 'libcell*' -o -name '*[_-]cell*' \) -prune -print | sort
}
