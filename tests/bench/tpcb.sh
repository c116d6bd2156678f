#!/usr/bin/env bash
# pgbench's transaction with a hot row: through each engine, and by pgbench.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/tpcb.sh [-h] [-n ROUNDS] [-c N] [-a N] [-w HOW] [ENGINE...]

Prints the CPU time of a transaction with 32 callers, the failed calls, and the targets. The
engines are postgres, celldb, sqlite and mongo. The data is in $TMPDIR.

  -n   so many rounds (3)
  -c   transactions of pgbench and of postgres::exec in a round; the others get a tenth (3200)
  -a   accounts (20000)
  -w   only these ways: "exec query functions"
TXT
}

rounds=3 count=3200 accounts=20000 ways='exec query functions'
while getopts hn:c:a:w: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	c) count=$OPTARG ;;
	a) accounts=$OPTARG ;;
	w) ways=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -gt 0 ] || set -- postgres celldb sqlite mongo

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH:$CELL_BUILD/mongodb/bin
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/tpcb"

# cpu_us: of this shell's ended children, the engine's cell, and its server
cpu_us() {
	local pids
	case $database in
	postgres) pids="$PG_PID $(pgrep -P "$PG_PID")" ;;
	mongo) pids=$(pgrep -f "mongod .*$dir/") ;;
	esac
	for pid in $shell $(node_pids "$database") $pids; do
		cat "/proc/$pid/stat" 2>/dev/null || true
	done | awk -v hz="$(getconf CLK_TCK)" '{ sum += $14 + $15 + $16 + $17 } END { printf "%.0f\n", sum * 1e6 / hz }'
}

# pgbench_load TRANSACTIONS: prints as bank_load does
pgbench_load() {
	"$PG_BIN/pgbench" -n -M prepared -c 32 -t $(($1 / 32)) |
		awk '/actually processed/ { split($NF, n, "/"); print n[1], n[2] - n[1], n[2] }'
}

# record WAY COMMAND...
record() {
	local before began counts
	before=$(cpu_us) began=${EPOCHREALTIME/[.,]/}
	counts=$("${@:2}")
	echo "$database $1 $round $((${EPOCHREALTIME/[.,]/} - began)) $(($(cpu_us) - before)) $counts" \
		>>"$TEST_SHARED/results"
}

round_run() {
	local way
	[ "$database" != postgres ] || record pgbench pgbench_load "$count"
	for way in $ways; do
		if [ "$way" = functions ]; then
			record functions bank_load functions 4 8 $((count / 40)) "$accounts"
		elif [ "$database/$way" = postgres/exec ]; then
			record exec bank_load exec 1 32 "$count" "$accounts"
		elif engine_has_queries; then
			record "$way" bank_load "$way" 1 32 $((count / 10)) "$accounts"
		fi
	done
}

measure() (
	shell=$BASHPID
	trap 'engine_stop; node_stop' EXIT
	node_start
	if [ "$database" = postgres ]; then
		postgres_start fsync=on max_connections=100 shared_buffers=128MB max_wal_size=1GB
		sed -i '/^pool/d' "$PG_STATE/postgres.conf"
		"$PG_BIN/pgbench" -i -q 2>/dev/null
	else
		engine_start
	fi
	cell -q run "$database"
	project_enter "$dir/bank" bank
	bank_build
	./bank fill "$accounts"
	[ "$database" != postgres ] || sql 'VACUUM ANALYZE'
	for ((round = 1; round <= rounds; round++)); do
		round_run
	done
	./bank check
)

TEST_SHARED=$(mktemp -d)
trap 'rm -rf "$TEST_SHARED"' EXIT
: >"$TEST_SHARED/results"
echo "tpcb: 32 callers and one branch; $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
for name; do
	engine_is_there "$name" || continue
	engine_choose "$name"
	measure
done
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$CELL_TOP/tests/bench/tpcb.awk" \
	"$TEST_SHARED/results"
