#!/usr/bin/env bash
# A node, a PostgreSQL server and three programs for search.py.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/search.sh [-h] [-n ROWS] [-c COLLECTION]

Times searches for two words in a table of made-up texts. With a collection, it first measures
the ranking of both back ends, beside Xapian, PostgreSQL and SQLite as they come.

  -n ROWS         of the table (1000000); 0 leaves that part out
  -c COLLECTION   a folder with Cranfield's cran.all.1400, cran.qry and cranqrel
TXT
}

rows=1000000 collection=
while getopts hn:c: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rows=$OPTARG ;;
	c) collection=$(realpath "$OPTARG") ;;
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

# build NAME NAMESPACE: the program NAME, whose table has that name
build() {
	mkdir "$dir/$1"
	cd "$dir/$1"
	sed "s/(NAME)/(\"$1\")/; s/\<db::/$2::/g" "$CELL_TOP/tests/bench/search_docs.c" >docs.c
	# shellcheck disable=SC2046 # a list of words
	cellc --start -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o docs docs.c "$O/lib/libcell.a" \
		-lev -lm -lpthread $(pkg-config --libs libprotobuf-c libsodium) 2>said || { cat said; false; }
}

trap 'set +e; postgres_stop; node_stop' EXIT
node_start
if [ -n "$collection" ]; then
	has_postgres || { echo "search.sh: install postgresql" >&2; exit 1; }
	TEST_SHARED=$dir postgres_start
	build embedded db
	build real postgres
fi
[ "$rows" -eq 0 ] || build large db
cd "$dir"
echo "search: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
PATH=$PATH:${PG_BIN:-} /usr/bin/python3 "$CELL_TOP/tests/bench/search.py" "$rows" "$collection"
