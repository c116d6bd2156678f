#!/usr/bin/env bash
# How long other writes wait while a large raft table gets and loses indexes and columns.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/backfill.sh [-h] [-n ROWS]

Loads ROWS (1000000) into a raft table on three nodes, on the disk of the build folder. Then it
changes that table three times, while four clients write to another raft table. For each change
it prints how long it took, and how long those writes waited.
TXT
}

die() {
	echo "backfill.sh: $*" >&2
	exit 1
}

rows=1000000
while getopts hn: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rows=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench:$PATH
hash kv_load || die "run make bench-backfill"
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/replicas"

is_settled() {
	[ "$(mesh_on 1 cell db tables --json | jq '[.[].backfills // [] | .[]] | length')" = 0 ]
}

# change STEP: until its last slice is done
change() {
	mesh_on 1 env CELL_LOG=warn "./items$1"
	until is_settled; do sleep 1; done
}

result() { sed -n "s/^result .* metric=$1 value=//p" writes; }

# measure TEXT COMMAND...
measure() {
	local began=$SECONDS
	: >writes
	kv_load "$(cell_target "$(replicas_leader)")" --table raft -c 4 -t 2h --timeout 10m \
		--until 'done' >writes &
	writer=$!
	until_so 60 grep -q ready writes
	"${@:2}"
	kill -USR1 "$writer"
	wait "$writer"
	writer=
	printf '%-30s %6d %9.0f %9.0f %9.1f %7.0f\n' "$1" $((SECONDS - began)) \
		"$(result per_s)" "$(result p99_us)" "$(result max_ms)" "$(result failed)"
}

cleanup() {
	set +e
	[ -z "${writer:-}" ] || kill "$writer"
	mesh_stop
	rm -rf "$work" "$data"
}

# The data is in the build folder. A link gives it a path that is short enough for sockets.
work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
data=$(mktemp -d "$CELL_BUILD/bench-backfill.XXXXXX")
chmod 755 "$work" "$data"
ln -s "$data" "$work/data"
export TMPDIR=$work/data LC_ALL=C
BATS_TEST_NUMBER=0 BATS_TEST_TMPDIR=$work BATS_FILE_TMPDIR=$data
trap cleanup EXIT

echo "backfill: $rows rows, data on $(findmnt -no FSTYPE -T "$data" | tail -n 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
replicas_start 3 3
for step in 0 1 2 3; do
	replicas_build "$CELL_TOP/tests/bench/backfill_items.c" "items$step" "-DSTEP=$step"
done
mesh_on 1 env CELL_LOG=warn ./items0 "$rows"

printf '%-30s %6s %9s %9s %9s %7s\n' change s writes/s 'p99 us' 'max ms' failed
measure 'none' sleep 5
measure 'add a unique index' change 1
measure 'add two indexed columns' change 2
measure 'drop all of that' change 3
echo "target: no write waits 100 ms while the index is added"
