#!/usr/bin/env bash
# What each attribute adds to a call.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/attributes.sh [-h] [-q]

One cell calls another for a user, one call at a time. Each handler has one attribute,
and one has all five. Prints the median time of a call, and what the attribute adds.

  -q   a few calls: do the programs work?
TXT
}

calls=20000 # in each round
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) calls=100 ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/bin:$PATH
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

trap node_stop EXIT
node_start
for cell in cache coord resilience telemetry; do cell -q run $cell; done
consensus_start_alone
cell -q auth add ada editor <<<'correct horse'
# One source makes both cells. A cell that called itself would time a socket, not a ring.
for name in cost caller; do
	project_enter "$dir/$name" $name
	sed "s/service(\"cost\")/service(\"$name\")/" "$CELL_TOP/tests/bench/attributes_cost.c" >$name.c
	printf '[uses]\ncost = app ticket\nauth = ticket\ncache = app\ncoord = app\ntelemetry = app\n' >$name.cell
	# shellcheck disable=SC2046 # lists of words
	cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o $name $name.c -L"$O/lib" "$O"/lib/libcell{-main,}.a \
		-lev -lm -lpthread $(pkg-config --libs libprotobuf-c libsodium)
	chmod -R a+rX .
	cell -q run .
done
echo "attributes: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
cell call --as ada --timeout 10m caller measure "{\"calls\": $calls}" | jq -j .text
