#!/usr/bin/env bash
# A get of a row with personal data, beside a plain one.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/personal.sh [-h] [-q] [-n SUBJECTS]

Loads a million subjects into two tables of a local celldb, one of them sealed. Prints the
median time of a get from each, with the key at hand and without it.

  -n   so many subjects, a multiple of 2000
  -q   few subjects: does the program work?
TXT
}

subjects=1000000
while getopts hqn: option; do
	case $option in
	h) usage; exit 0 ;;
	n) subjects=$OPTARG ;;
	q) subjects=4000 ;;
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

trap node_stop EXIT
node_start
mkdir "$dir/people"
cd "$dir/people"
cp "$CELL_TOP/tests/bench/personal_gets.c" people.c
# shellcheck disable=SC2046 # lists of words
cellc --start -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o people people.c "$O/lib/libcell.a" \
	-lev -lm -lpthread $(pkg-config --cflags --libs libprotobuf-c libsodium)
echo "personal: $subjects subjects; $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
TIMEFORMAT="loading              %R s"
time ./people load "$subjects"
./people get "$subjects"
