#!/bin/sh
# The round trip of tests/integration/postgres/pull.bats, for the schema of another application.
set -eu

usage() {
	cat <<'TXT'
usage: [O=BUILD] pull_round_trip.sh [-h] DUMP...

Loads each DUMP, a file for psql, into a PostgreSQL server of its own. An empty table gets two
sample rows. The structs of `cell postgres pull` then read each row and write it back, with the
owner's triggers turned off. Exits 1 unless the dump of the schema and the data is equal.
TXT
}

case ${1:-} in
-h) usage && exit 0 ;;
-* | '') usage >&2 && exit 2 ;;
esac
top=$(cd "$(dirname "$0")/../.." && pwd)
export O="${O:-build}" TEST_TIMEOUT=3600 BATS_TEST_TIMEOUT=3600 VERBOSE=1
status=0
for dump; do
	PULL_DUMP=$(realpath "$dump")
	export PULL_DUMP
	(cd "$top" && sh tests/run.sh tests/integration/postgres/pull.bats) || status=1
done
exit $status
