#!/usr/bin/env bash
# Single writes through each engine, beside that engine's own C library.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/engines.sh [-h] [-n ROUNDS] [-t MS] [-b OTHER] [ENGINE...]

Prints the durable writes a second of 64 callers, and the targets. The engines are celldb,
postgres, sqlite and mongo. The data is in $TMPDIR, which should be on a disk.

  -n   so many rounds (3)
  -t   milliseconds for each peer in a round (1500)
  -b   also measure the cells of the build in this folder, as far as it has them
TXT
}

rounds=3 ms=1500 other=
while getopts hn:t:b: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) ms=$OPTARG ;;
	b) other=$(realpath -e "$OPTARG/bin/..") ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -gt 0 ] || set -- celldb postgres sqlite mongo

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck disable=SC2034 # has_postgres reads it
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/tests/bench:$PATH:$O/mongodb/bin
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/engine"

# record PEER COMMAND...
record() {
	"${@:2}" | awk -v row="$database $1 $round" '
		sub(/.* metric=per_s value=/, "") { print row, $0 }
		/^last error/ { print >"/dev/stderr"; exit 1 }' >>"$TEST_SHARED/results"
}

# puts OPTION...: measured after all keys exist
puts() {
	kv_load -c 64 -n 2000 -t 30s "$@" >/dev/null
	kv_load -c 64 -t "${ms}ms" "$@"
}

library_record() {
	case $database in
	postgres) record library puts --postgres "host=$PGHOST" ;;
	mongo) record library engines_library mongo "$(mongo_uri)" 64 1 "$ms" ;;
	*)
		record library engines_library "${database/celldb/lmdb}" "$dir/single" 64 1 "$ms"
		record batches engines_library "${database/celldb/lmdb}" "$dir/batches" 1 64 "$ms"
		;;
	esac
}

# measure PEER BUILD: with a new node and a new server
measure() (
	PATH=$2/bin:$PATH
	trap 'engine_stop; node_stop' EXIT
	node_start
	cd "$dir"
	if [ "$database" = postgres ]; then
		postgres_start fsync=on max_connections=100 shared_buffers=128MB max_wal_size=1GB
		sed -i '/^pool/d' "$PG_STATE/postgres.conf"
	else
		engine_start
	fi
	record "$1" puts --table local --engine "$database"
	[ "$1" = other ] || library_record
)

TEST_SHARED=$(mktemp -d)
trap 'rm -rf "$TEST_SHARED"' EXIT
: >"$TEST_SHARED/results"
echo "engines: writes a second on $(df --output=fstype "$TEST_SHARED" | tail -n 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
for name; do
	engine_is_there "$name" || continue
	engine_choose "$name"
	for ((round = 1; round <= rounds; round++)); do
		measure cell "$O"
		[ -z "$other" ] || [ ! -x "$other/cells/$name/$name" ] || measure other "$other"
	done
done
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$CELL_TOP/tests/bench/engines.awk" \
	"$TEST_SHARED/results"
