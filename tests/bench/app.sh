#!/usr/bin/env bash
# A store front of six services: as cells in C and in Go, in Go with gRPC, and in Go as one process.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/app.sh [-h] [-n ROUNDS] [-t SECONDS] [-p PEERS] [-l LOADS]

Checks that the peers give the same pages. Then it measures the CPU time of a page, with 64
connections (full) and at 200 pages a second (paced). The peers take turns. Prints the medians
of the rounds, the targets, and the memory of all processes.

  -n ROUNDS   (5)
  -t SECONDS  of one peer's turn (2)
  -p PEERS    some of "cell cell-go grpc go floor" (all)
  -l LOADS    some of "paced full" (both)
TXT
}

die() {
	echo "app.sh: $*" >&2
	exit 1
}

rounds=5 seconds=2 peers=(cell cell-go grpc go floor) loads=(paced full)
while getopts hn:t:p:l: option; do
	[[ $option == [hpl] || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	p) read -ra peers <<<"$OPTARG" ;;
	l) read -ra loads <<<"$OPTARG" ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench:$PATH
here=$CELL_TOP/tests/bench/app
hash app-go app-go-cell app-floor wrk || die "run make bench-app"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/bench/servers"

# Each comes after those that it calls.
services=(catalog carts shipping currency recommender)

declare -A uses=([recommender]='catalog = app' [front]=$(printf '%s = app\n' "${services[@]}"))
declare -A homes=()

cell_build() { MANIFEST="[uses]\n${uses[$1]:-}" http_build "$1" "$here/cells/$1.c" -O2; }

cell-go_build() {
	mkdir "$dir/$1"
	cp "$(command -v app-go-cell)" "$dir/$1/$1"
	printf '[cell]\nlanguage = go\nexec = %s\n[uses]\n%s\n' "$1" "${uses[$1]:-}" >"$dir/$1/$1.cell"
}

# cells_start PEER: a node of its own
cells_start() {
	local name
	NODE_NAME=$1$$ node_start
	homes[$1]=$dir pids[$1]=$core
	for name in "${services[@]}" front; do
		"$1_build" "$name"
		cell -q run "$dir/$name"
	done
	urls[$1]=$(cell http address)
}

grpc_run() {
	local name
	for name in "${services[@]}"; do
		setpriv --pdeathsig TERM app-go "$name" &
		until_so 30 test -S "$name.sock"
	done
	exec app-go front "$1"
}

go_run() { exec app-go all "$1"; }
floor_run() { exec app-floor "$1"; }

# show PEER: print 1,000 pages, and the status of three that cannot be made
show() {
	local curl=(curl -sS --noproxy '*' --max-time 30) page query
	for page in parallel serial; do
		"${curl[@]}" --fail --fail-early -w '\n' \
			"${urls[$1]}/$page/[1-100:11]?user=[0-999:111]&currency={USD,EUR,GBP,CHF,NOK}"
		for query in '101?user=1&currency=EUR' '1?user=1000&currency=EUR' '1?user=1&currency=X'; do
			"${curl[@]}" -o /dev/null -w '%{http_code}\n' "${urls[$1]}/$page/$query"
		done
	done
}

# switches PID...: how often their threads were given a CPU
switches() {
	local pid
	for pid; do cat "/proc/$pid"/task/*/schedstat; done | awk '{ n += $3 } END { printf "%.0f\n", n }'
}

# measure LOAD PAGE PEER: print the figures of one turn, for report.awk
measure() {
	local connections=64 rate='' all cpu switched failed n times
	[ "$1" = full ] || connections=1 rate=200
	mapfile -t all < <(family "${pids[$3]}")
	cpu=$(cpu_ns "${all[@]}") switched=$(switches "${all[@]}")
	wrk -t 1 -c $connections -d "$seconds" --timeout 30 -s "$here/load.lua" "${urls[$3]}" \
		"$2" "$rate" >load.log
	cpu=$(($(cpu_ns "${all[@]}") - cpu)) switched=$(($(switches "${all[@]}") - switched))
	read -r _ failed n times < <(grep ^result load.log)
	((failed == 0 && n > 0)) || die "$* failed: $(<load.log)"
	echo "$* $n $times $cpu $switched"
}

# compare LOAD PEER...: all rounds of both pages
compare() {
	local peers=("${@:2}") page round i
	for page in parallel serial; do
		for ((round = 1; round <= rounds; round++)); do
			for i in "${!peers[@]}"; do
				printf '%s ' "$round"
				measure "$1" $page "${peers[(round - 1 + i) % ${#peers[@]}]}"
			done
		done
	done
}

cleanup() {
	set +e
	for peer in "${!homes[@]}"; do
		dir=${homes[$peer]} core=${pids[$peer]}
		CELL_RUNDIR=$dir/run node_stop
		unset "pids[$peer]"
	done
	[ ${#pids[@]} -eq 0 ] || { kill "${pids[@]}"; wait "${pids[@]}"; } 2>/dev/null
	rm -rf "$work"
}

work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
chmod 755 "$work"
export TMPDIR=$work LC_ALL=C
cd "$work"
trap cleanup EXIT

echo "app: $(go version | cut -d ' ' -f 3)," \
	"gRPC $(go version -m "$(command -v app-go)" | awk '$2 ~ /grpc$/ { print $3 }');" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
real=()
for peer in "${peers[@]}"; do
	case $peer in
	cell | cell-go) cells_start "$peer" ;;
	grpc | go | floor) peer_start "$peer" "${peer}_run" ;;
	*) die "there is no peer $peer" ;;
	esac
	[ "$peer" != floor ] || continue
	real+=("$peer")
	show "$peer" >"$peer.replies"
	cmp "${real[0]}.replies" "$peer.replies" || die "${real[0]} and $peer give different replies"
done
for load in "${loads[@]}"; do
	case $load in
	paced) compare paced "${peers[@]}" ;;
	full) compare full "${real[@]}" ;;
	*) die "there is no load $load" ;;
	esac >>results
	memory "$load" "${real[@]}" >>memories
done
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$here/report.awk" results
cat memories
