#!/usr/bin/env bash
# A handler with ten reads, with and without place::near.
# shellcheck disable=SC2034 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/near.sh [-h] [-q]

Starts five nodes in three regions, 80 ms apart. Prints the mean time of a call from each node,
to a handler that reads a row in "eu" ten times: with place::near, and without it.

  -q   a few calls: do the programs work?
TXT
}

calls=5
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) calls=3 ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bin:$PATH
BATS_TEST_TMPDIR=$(mktemp -d)
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/integration/place/near"

trap 'set +e; mesh_stop; rm -rf "$BATS_TEST_TMPDIR"' EXIT
near_start "$calls"
echo "near: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
near_times
