#!/usr/bin/env bash
# A nested GraphQL query, beside gqlgen and Mercurius.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/graphql.sh [-h] [-n ROUNDS] [-t SECONDS] [USERS...]

Measures the servers' CPU time for a query of so many USERS (1, 20 and 100), with their orders
and products. The peers take turns. Prints the medians of the rounds, and the targets.

  -n ROUNDS   after one that warms up (5)
  -t SECONDS  of one peer's turn (2)
TXT
}

die() {
	echo "graphql.sh: $*" >&2
	exit 1
}

rounds=5 seconds=2
while getopts hn:t: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -gt 0 ] || set -- 1 20 100

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
sources=$CELL_TOP/tests/bench/graphql built=$CELL_BUILD/tests/bench/graphql
[[ -x $built/gqlgen/server && -f $built/mercurius/server.js ]] || die "run make bench-graphql"
# shellcheck disable=SC1090 # as in bats
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/bench/servers"

gqlgen_run() { GOGC=400 exec "$built/gqlgen/server" "$1"; }
mercurius_run() {
	NODE_ENV=production exec node "$built/mercurius/server.js" "$sources/schema.graphql" "${1%:*}" "${1#*:}"
}

# ask USERS PEER
ask() { url=${urls[$2]} http_get /graphql -H 'content-type: application/json' -d "@$1.request"; }

# request_write USERS. An error also has the status 200, so wrk compares each reply.
request_write() {
	jq -cRs "{query: ., variables: {first: $1}}" "$sources/query.graphql" >"$1.request"
	ask "$1" gqlgen >"$1.reply"
	[ "$(jq '[.data.users[]?.orders[].product.price] | length' "$1.reply")" = $((3 * $1)) ] ||
		die "no answer for $1 users: $(<"$1.reply")"
	cat >"$1.lua" <<-LUA
		wrk.method, wrk.body = 'POST', [==[$(<"$1.request")]==]
		function response(_, _, body)
			if body ~= [==[$(<"$1.reply")]==] then print(body); os.exit(1) end
		end
	LUA
}

# measure USERS PEER: print the requests of one turn, and the server's CPU time
measure() {
	local all before
	mapfile -t all < <(family "${pids[$2]:-$core}")
	before=$(cpu_ns "${all[@]}")
	if ! wrk -t 1 -c 16 -d "$seconds" --timeout 60 -H 'content-type: application/json' \
		-s "$1.lua" "${urls[$2]}/graphql" >load.log || grep -qE 'Socket errors| 0 requests' load.log; then
		die "$2 failed: $(head -c 1000 load.log)"
	fi
	echo "$(awk '/ requests in / { print $1 }' load.log) $(($(cpu_ns "${all[@]}") - before))"
}

cleanup() {
	set +e
	[ ${#pids[@]} -eq 0 ] || { kill "${pids[@]}" 2>/dev/null; wait "${pids[@]}"; }
	node_stop
	rm -rf "$work"
}

work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
chmod 755 "$work"
export TMPDIR=$work LC_ALL=C
cd "$work"
trap cleanup EXIT

echo "graphql: 16 connections; $(go version | cut -d ' ' -f 3), node $(node -v);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
NODE_NAME=bench$$ node_start
http_app shop "$sources/shop.c" -O2
urls+=([cell]="$url")
peer_start gqlgen gqlgen_run
peer_start mercurius mercurius_run
peers=(cell gqlgen mercurius)
# V8 optimizes code by its count of calls, so a busy machine must not shorten this.
request_write 3
h2load --h1 -c 16 -n 20000 -H 'content-type: application/json' -d 3.request \
	"${urls[mercurius]}/graphql" >/dev/null
for users; do
	request_write "$users"
	for ((round = 0; round <= rounds; round++)); do
		for i in "${!peers[@]}"; do
			peer=${peers[(round + i) % ${#peers[@]}]}
			figures=$(measure "$users" "$peer")
			echo "$round $users $peer $figures"
		done
	done
done >results
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$sources/report.awk" results
