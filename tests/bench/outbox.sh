#!/usr/bin/env bash
# The outbox under load, and the load of a long aggregate.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD [TRANSFERS=N] [EVENTS=N] tests/bench/outbox.sh [-h]

Sends TRANSFERS (50000) joined entries and a tenth as many plain ones, from 32 callers. Each
goes to a handler that commits. Then it loads an aggregate of EVENTS (1000000), and compares
its past states with a replay.
TXT
}
[ $# -eq 0 ] || { usage; exit 0; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
BATS_TEST_NUMBER=0 TRANSFERS=${TRANSFERS:-50000} EVENTS=${EVENTS:-1000000}

now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }

begin() {
	load "$CELL_TOP/tests/integration/$1/bank"
	compile_setup
	flags+=" -O2"
	node_start
	BATS_FILE_TMPDIR=$dir
	trap node_stop EXIT
}

# transfers N [joined]
transfers() {
	local began committed before
	before=$(books)
	began=$(now_ms)
	teller transfers "${2:-plain}" "$@"
	committed=$(now_ms)
	until_so 3600 prints "$((${before% *} + $1)) 0" books
	printf '%-7s %8d commits/s  %8d entries/s  the last came %d ms after its commit\n' "${2:-plain}" \
		$(($1 * 1000 / (committed - began))) $(($1 * 1000 / ($(now_ms) - began))) $(($(now_ms) - committed))
}

(
	begin table-client/outbox
	bank_start local 2>/dev/null
	transfers "$TRANSFERS" joined
	transfers $((TRANSFERS / 10))
)
(
	begin events
	bank_start "/events::projection/,\$d" 2>/dev/null
	for ((i = 0; i < EVENTS / 1000; i++)); do deposit 1 0 1000; done
	compared=$(cell call -t 1h bank Compare "{\"id\": 1, \"count\": 1000, \"version\": $((EVENTS / 20))}" | jq -r .version)
	# The most events that can follow a snapshot.
	deposit 1 0 99
	times=$(for _ in {1..21}; do loaded 1 .micros; done | sort -n)
	echo "an aggregate of $(loaded 1 .version) events loads in $(sed -n 11p <<<"$times") us (median), $(tail -1 <<<"$times") us at most"
	echo "$compared past states equal a full replay"
)
