#!/usr/bin/env bash
# The checkout of the example shop on three servers, beside the same in Go on PostgreSQL.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/shop.sh [-h] [-b BUILD] [-i SECONDS] [-p SECONDS] [-f SECONDS]
                                   [-c SECONDS] [-d FOLDER] [-v] [-x COMMAND] [SIDE...]

Measures a checkout up to its receipt. One side runs at a time. A SIDE is one of:
  cell   this build
  other  the build of -b
  go     Go, pgx and River on PostgreSQL with two standbys

  -b BUILD    another build of Cell, inside its own source tree
  -i SECONDS  idle (20); 0 leaves a load out
  -p SECONDS  at 20 checkouts a second (30)
  -f SECONDS  at full load (10)
  -c SECONDS  of lone commits, which are the floor of a checkout (10); not for "other"
  -d FOLDER   for the data (the build folder). Bytes and flushes are those of its whole disk.
  -v          also print the cost of each program
  -x COMMAND  run it in this shell after each side's loads, such as
              around=(perf record -g -o /tmp/p -p $(side_pids) --); buy -rate 20 -for 10s
TXT
}

die() {
	echo "shop.sh: $*" >&2
	exit 1
}

declare -A seconds=([i]=20 [p]=30 [f]=10 [c]=10)
other='' folder='' by_name=false command=''
while getopts hb:c:d:i:p:f:vx: option; do
	case $option in
	h) usage; exit 0 ;;
	b) other=$(realpath -e "$OPTARG") ;;
	d) folder=$(realpath -e "$OPTARG") ;;
	[cipf]) [[ $OPTARG =~ ^(0|[1-9][0-9]*)$ ]] || die "-$option takes seconds"; seconds[$option]=$OPTARG ;;
	v) by_name=true ;;
	x) command=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
sides=(cell ${other:+other} go)
for side; do
	[[ " ${sides[*]} " == *" $side "* ]] || die "there is no side '$side'; -h lists them"
done
[ $# -eq 0 ] || sides=("$@")

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
CELL_BUILD=$O PATH=$O/tests/bench:$PATH
here=$CELL_TOP/tests/bench/shop
hash shop-load shop-peer kv_load || die "run make bench-shop"
# The shop has its own make.
unset MAKEFLAGS MFLAGS MAKEOVERRIDES MAKELEVEL
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
# shellcheck disable=SC2317 # the libraries call it
bats_require_minimum_version() { :; }
load "$here/cell"
load "$here/go"

n_customers=64 n_products=200 stock=1000000
host=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).100
smtp=$host:2525

# buy OPTION...: print the figures of one load. ${around[@]} is a command that runs it, or nothing.
buy() {
	"${around[@]}" shop-load -doors "${doors[*]}" -users users -products $n_products -smtp "$smtp" \
		-pids "${roots[*]}" -names=$by_name "$@" | tee -a bought
}

# buy_counted OPTION...: the same, with the syncs of the side's files. Those need perf and root.
buy_counted() {
	local event=$filesystem:${filesystem}_sync_file_enter around=()
	[ "$filesystem" != xfs ] || event=xfs:xfs_file_fsync
	: >syncs
	! perf stat -e "$event" true 2>/dev/null || around=(perf stat -x ' ' -o syncs -e "$event" -p "$(side_pids)" --)
	buy "$@"
	awk -v event="$event" '$2 == event { print "syncs", $1 }' syncs
}

side_pids() {
	local pid
	for pid in "${roots[@]}"; do family "$pid"; done | paste -sd ,
}

# disk_counters: the whole disk's, so other programs add to them
disk_counters() {
	awk -v device="$(findmnt -rno MAJ:MIN -T "$data" | tail -n 1)" \
		'$1 ":" $2 == device { print "disk_kib", $10 / 2; print "flushes", $19 }' /proc/diskstats
}

# measure LOAD OPTION...: add lines of a side, a load, a name and a number to the results
measure() {
	sync -f "$data"
	{ "${kind}_counters"; disk_counters; } >before
	buy_counted "${@:2}" >figures
	sync -f "$data"
	{ disk_counters; "${kind}_counters"; } |
		awk 'NR == FNR { was[$1] = $2; next } { printf "%s %.0f\n", $1, $2 - was[$1] }' before - >>figures
	sed "s/^/$side $1 /" figures >>"$work/results"
}

# measure_commits SECONDS: one client writes a row at a time, so no two commits share an entry
measure_commits() {
	local target
	"${kind}_target"
	kv_load "${target[@]}" --count 1 --time 60s >/dev/null # makes the table
	measure commits -for "$1s" -- kv_load "${target[@]}" --pause 3ms --time "$1s"
}

# side_end STATUS COMMAND
# shellcheck disable=SC2317 # a trap calls it
side_end() {
	set +e
	[ "$1" -eq 0 ] || echo "shop.sh: $side has ended with status $1 at: $2" >&2
	"${kind}_stop"
}

side_run() {
	local n
	kind=cell
	[ "$side" != go ] || kind=go
	[ "$side" != other ] || CELL_BUILD=$other
	PATH=$CELL_BUILD/bin:$PATH
	mkdir "$side"
	cd "$side"
	trap 'side_end $? "$BASH_COMMAND"' EXIT
	"${kind}_start"
	# Each customer buys once at each server, so all that starts on demand is running.
	buy -full -for 1ms >/dev/null
	buy -rate 64 -for 3s >/dev/null
	((seconds[p] == 0)) || measure paced -rate 20 -for "${seconds[p]}s"
	((seconds[i] == 0)) || { buy -for 5s >/dev/null; measure idle -for "${seconds[i]}s"; }
	[[ ${seconds[c]} == 0 || $side == other ]] || measure_commits "${seconds[c]}"
	((seconds[f] == 0)) || measure full -full -for "${seconds[f]}s"
	eval "$command"
	n=$(awk '$1 == "checkouts" { n += $2 } END { print n }' bought)
	until_so 30 prints "$n $n $n $n" "${kind}_books" ||
		die "$side: $n checkouts, but these purchases, stock, audit entries and events: $("${kind}_books")"
}

# A link gives the data a path that is short enough for sockets.
work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
data=$(mktemp -d "${folder:-$O}/bench-shop.XXXXXX")
trap 'rm -rf "$work" "$data"' EXIT
chmod 755 "$work" "$data"
ln -s "$data" "$work/d"
export TMPDIR=$work/d LC_ALL=C
cd "$work"
filesystem=$(findmnt -no FSTYPE -T "$data" | tail -n 1)

echo "shop: data on $filesystem; $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
: >results
# A side that fails leaves no figures, and the others still run.
status=0
for side in "${sides[@]}"; do
	set +e
	(set -e; side_run)
	ended=$?
	[ $ended -eq 0 ] || { status=1; sed -i "/^$side /d" results; }
	set -e
done
awk -v sides="${sides[*]}" -f "$here/report.awk" results
exit $status
