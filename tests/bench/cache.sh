#!/usr/bin/env bash
# The cache beside Redis.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/cache.sh [-h] [-q]

Prints the median time of a hit in the process, of one in the cell and of a Redis GET, for a
caller that does nothing else. The same for a table's get, with and without cache::table, and
for a borrow and a get of 64 bytes and of 64 KiB.
Then the hit rates of the cell's store and of Redis in equal memory.

  -q   a few calls: do the programs work?
TXT
}

size=(20000 5000 1000000) # hits of a round, in the process and in the cell; requests of the trace
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) size=(5000 200 100000) ;;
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
command -v redis-server >/dev/null || { echo "cache.sh: install redis-server" >&2; exit 1; }

trap 'set +e; [ -z "${redis:-}" ] || { kill "$redis"; wait "$redis"; }; node_stop' EXIT
node_start
cell -q run cache
cell -q run celldb
cd "$dir"
redis-server --port 0 --unixsocket "$dir/redis" --save '' --maxmemory-policy allkeys-lfu >/dev/null &
redis=$!
until_so 30 test -S redis

cp "$CELL_TOP/tests/bench/cache_hits.c" "$CELL_TOP/cells/cache/client/store.h" .
# shellcheck disable=SC2046 # lists of words
cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o hits cache_hits.c "$O"/lib/libcell{-cache,}.a \
	-lev -lm -lpthread $(pkg-config --cflags --libs libprotobuf-c libsodium hiredis)
echo "cache: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
./hits process redis "${size[0]}"
./hits table redis "${size[1]}"
./hits borrow redis $((size[1] / 5))
cell -q cache flush
CELL_CACHE_PROCESS_KIB=0 ./hits cell redis "${size[1]}"
./hits zipf redis "${size[2]}"
