#!/usr/bin/env bash
# What each attribute adds to a call.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/attributes.sh [-h] [-q]

One cell calls another for a user, one call at a time. Each handler has one attribute,
and one has all five. Prints medians, in ns for a call:

  call     its time, and what the attribute adds to that
  helpers  the CPU time of the cells telemetry and coord meanwhile
  alone    the time of a function with the attribute, called in bursts within its process
  peer     the time of a function that does the same with another library, called likewise
  threads  the CPU time of that library's other threads

`make bench-attributes` builds the peers, if go and cargo are new enough for them.

  -q   a few calls: do the programs work?
TXT
}

rounds=9
calls=20000 # in each round
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) rounds=1 calls=100 ;;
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
	printf '[uses]\ncost = app ticket\nauth = ticket\ncache = app\ncoord = app\ntelemetry = app macro\n' >$name.cell
	# shellcheck disable=SC2046 # lists of words
	cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o $name $name.c -L"$O/lib" "$O"/lib/libcell{-main,}.a \
		-lev -lm -lpthread $(pkg-config --libs libprotobuf-c libsodium)
	chmod -R a+rX .
	cell -q run .
done
echo "attributes: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"

mapfile -t helpers < <(node_pids telemetry; node_pids coord)

# helpers_ns: their CPU time so far
helpers_ns() {
	local pid file ns sum=0
	for pid in "${helpers[@]}"; do
		for file in /proc/"$pid"/task/*/schedstat; do
			read -r ns _ <"$file"
			sum=$((sum + ns))
		done
	done
	echo $sum
}

# timed CELL METHOD ROW: the ns of a call
timed() {
	cell call --as ada --timeout 10m "$1" "$2" "{\"row\": $3, \"calls\": $calls}" | jq '.ns // 0'
}

cell call cost list | jq -j .text >"$dir/rows"
n_rows=$(wc -l <"$dir/rows")
for ((round = 0; round < rounds; round++)); do
	for ((row = 0; row < n_rows; row++)); do
		before=$(helpers_ns)
		ns=$(timed caller measure $row)
		printf 'call %d\t%s\t%d\n' $row "$ns" $((($(helpers_ns) - before) / calls))
		ns=$(timed cost measure_alone $row)
		printf 'alone %d\t%s\t0\n' $row "$ns"
	done
	for peer in "$O"/tests/bench/attributes-{go,rust}; do
		[ ! -x "$peer" ] || "$peer" $calls
	done
done >"$dir/rounds"
awk -f "$CELL_TOP/tests/bench/rounds.awk" -f "$CELL_TOP/tests/bench/attributes.awk" "$dir/rounds" "$dir/rows"
echo "Spans and samples that were dropped: $(cell telemetry --counts --json | jq '.dropped_by_programs // 0')"
