#!/usr/bin/env bash
# The example conduit, beside the same routes in Go on SQLite.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/conduit.sh [-h] [-n ROUNDS] [-t SECONDS] [-p PEOPLE]

Measures the routes feed, article and favorite, with 64 connections on loopback. The peers take
turns. Prints the medians of the rounds, the targets, and the memory of all processes.

  -n ROUNDS   (5)
  -t SECONDS  of one peer's turn (2)
  -p PEOPLE   each follows 20, and there are 25 articles for each (200)
TXT
}

die() {
	echo "conduit.sh: $*" >&2
	exit 1
}

rounds=5 seconds=2 people=200
while getopts hn:t:p: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	p) people=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench:$PATH
here=$CELL_TOP/tests/bench/conduit
hash conduit-go wrk || die "run make bench-conduit"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/bench/servers"

declare -A sent=([cell]=0 [go]=0)

go_run() { exec conduit-go "$1" "$data/go.db"; }

cell_start() {
	NODE_NAME=bench$$ NODE_STATE=$data/state node_start
	cp -R "$CELL_TOP/cells/examples/conduit" "$dir"
	(cd "$dir/conduit" && cell build && cell run .) >build.log 2>&1 || die "$(<build.log)"
	pids[cell]=$core urls[cell]=$(cell http address)
}

# api VERB PEER [NUMBER]
api() { python3 "$here/api.py" "$1" "$2" "${urls[$2]}" "${@:3}"; }

# measure ROUND PART PEER: print a line for report.awk
measure() {
	local part=$2 peer=$3 all before cpu failed n took p99
	mapfile -t all < <(family "${pids[$peer]}")
	before=$(cpu_ns "${all[@]}")
	wrk -t 1 -c 64 -d "$seconds" --timeout 30 -s "$here/load.lua" "${urls[$peer]}" \
		"$peer" "$part" "${sent[$peer]}" >load.log
	cpu=$(($(cpu_ns "${all[@]}") - before))
	read -r _ failed n took p99 < <(grep ^result load.log)
	((failed == 0 && n > 0)) || die "$part failed at $peer: $(<load.log)"
	if [ "$part" = favorite ]; then
		api liked "$peer" $((sent[$peer] + n / 2))
		# Each connection may have one more on its way, and wrk tries one out first.
		sent[$peer]=$((sent[$peer] + n + 65))
	fi
	echo "$1 $part $peer $n $took $cpu $p99"
}

cleanup() {
	set +e
	[ -z "${pids[go]:-}" ] || { kill "${pids[go]}"; wait "${pids[go]}"; } 2>/dev/null
	node_stop
	rm -rf "$data"
}

# The data is in the build folder, since /tmp may be in memory.
data=$(mktemp -d "$CELL_BUILD/conduit.XXXXXX")
chmod 755 "$data"
export LC_ALL=C
cd "$data"
trap cleanup EXIT

echo "conduit: $people people, $((people * 25)) articles on $(stat -f -c %T .); 64 connections;" \
	"$(go version | cut -d ' ' -f 3); $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
cell_start
peer_start go go_run
memory 'at the start' cell go >memories
peers=(cell go)
for peer in "${peers[@]}"; do
	api fill "$peer" "$people"
	api show "$peer" >"$peer.replies"
done
diff cell.replies go.replies || die "the peers give different replies"
# Writes come last, so that both peers read the same rows.
for part in feed article favorite; do
	for ((round = 1; round <= rounds; round++)); do
		measure "$round" "$part" "${peers[round % 2]}"
		measure "$round" "$part" "${peers[1 - round % 2]}"
	done
	memory "after $part" cell go >>memories
done >results
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$here/report.awk" results
cat memories
