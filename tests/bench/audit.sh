#!/usr/bin/env bash
# The cost of audit::log for 64 writers.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD [CALLS=N] [ROUNDS=N] [RAFT=1] tests/bench/audit.sh [-h]

64 writers make CALLS (100000) calls of a db::atomic handler that inserts one row: without
audit::log, and with it. The time ends when the last entry is in the chain. There are ROUNDS (3).
With RAFT, the row is in a raft table of the lone node, and not in a local one.
TXT
}
[ $# -eq 0 ] || { usage; exit 0; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
BATS_TEST_NUMBER=0 CALLS=${CALLS:-100000}

load "$CELL_TOP/tests/integration/audit/vault"
compile_setup
flags+=" -O2"
node_start
trap node_stop EXIT
BATS_FILE_TMPDIR=$dir/build
vault_build "${RAFT:+$to_raft}" 2>/dev/null
vault_run "$dir"
order rent 1 >/dev/null

# rate METHOD FIRST: calls a second, until the last reply and until the outbox is empty
rate() {
	local began=${EPOCHREALTIME/./} replied
	[ "$("$vault/writers" "$1" 64 "$2" "$CALLS")" = "$CALLS" ] || return
	replied=${EPOCHREALTIME/./}
	until_so 3600 prints 0 cell db count vault/cell_outbox || return
	echo $((CALLS * 10 ** 6 / (replied - began))) $((CALLS * 10 ** 6 / (${EPOCHREALTIME/./} - began)))
}

for ((round = 1; round <= ${ROUNDS:-3}; round++)); do
	read -r _ plain < <(rate RentQuietly $((2 * round * CALLS)))
	read -r replies audited < <(rate Rent $(((2 * round + 1) * CALLS)))
	printf 'plain %d/s  audited %d/s (%d %%)  its replies alone %d/s\n' \
		"$plain" "$audited" $((100 * audited / plain)) "$replies"
done
cell -q audit verify | sed -n 1p
