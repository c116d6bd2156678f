#!/usr/bin/env bash
# Ten queries of a blog through db::query, beside SQLite in process and PostgreSQL.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/queries.sh [-h] [-q]

Loads the same blog into a local celldb, SQLite and PostgreSQL. Prints the median time of ten
queries on each, and the targets. It fails if they give different rows. Then it prints what a
change of one entry of a persistent map writes.

  -q   a few calls on a small blog: do the programs work?
TXT
}

size=(7 300 25000) # rounds, calls in each, articles
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) size=(1 20 2500) ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck disable=SC2034 # has_postgres reads it
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/bin:$PATH
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
has_postgres || { echo "queries.sh: install postgresql" >&2; exit 1; }

cleanup() {
	set +e
	[ ! -e "$pg/postmaster.pid" ] || pg_as "$PG_BIN/pg_ctl" -s -D "$pg" -m immediate stop
	node_stop
}

pg=
trap cleanup EXIT
node_start
cell -q run celldb
cd "$dir"
pg=$dir/pg PG_USER=$(id -un)
[ "$EUID" -ne 0 ] || PG_USER=nobody
PG_GROUP=$(id -g "$PG_USER")
install -d -o "$PG_USER" "$pg"
pg_as "$PG_BIN/initdb" -D "$pg" -U bench -A trust --locale=C --no-sync >/dev/null
pg_as "$PG_BIN/pg_ctl" -s -D "$pg" -l "$pg/log" -o "-k $pg -c listen_addresses=" start

mkdir blog
cd blog
cp "$CELL_TOP/tests/bench/queries_blog.c" blog.c
grep -Pzo '(?s)\[\[db::query\(\s*\K".*?"(?=\s*\)\]\])' blog.c | tr '\0' , >texts.h
# shellcheck disable=SC2046 # lists of words
cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o blog blog.c "$O/lib/libcell.a" -lev -lm -lpthread \
	$(pkg-config --cflags --libs libprotobuf-c libsodium sqlite3 libpq)
echo "queries: ${size[2]} articles; $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
./blog "host=$pg user=bench dbname=postgres" "${size[@]}"

# written METHOD: what its change of one entry writes, and how long the command takes
written() {
	local began=${EPOCHREALTIME//[.,]/} took_us
	cell call book "$1" '{"key": "k777", "value": 1}' >/dev/null
	took_us=$((${EPOCHREALTIME//[.,]/} - began))
	cell call book cost | jq -r "\"\(.writes) row, \(.bytes) bytes, $((took_us / 1000)) ms\""
}

mkdir ../book
cd ../book
cp "$CELL_TOP/tests/integration/engines/entries/book.c" .
printf '[uses]\ncelldb = app macro\n' >book.cell
# shellcheck disable=SC2046 # lists of words
cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o book book.c "$O/lib/libcell-main.a" \
	"$O/lib/libcell.a" -lev -lm -lpthread $(pkg-config --cflags --libs libprotobuf-c libsodium inih)
cell -q run .
put=$(written put)
cell call book fill "{\"to\": $((4 * size[2]))}" >/dev/null
echo "one entry of a persistent map of $((4 * size[2])): $(written add); one put: $put"
