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

load "$CELL_TOP/tests/bench/servers"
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

mapfile -t all < <(family "$core")
cpu_by_cell() { for pid in "${all[@]}"; do echo "$(<"/proc/$pid/comm") $1$(cpu_ns "$pid")"; done; }

# measure METHOD FIRST: the two rates; then the CPU time of a call, in all and in three cells
measure() {
	local before rates
	before=$(cpu_by_cell -)
	rates=$(rate "$@")
	{ echo "$before"; cpu_by_cell +; } | awk -v rates="$rates" -v n="$CALLS" '
		{ us[$1] += $2 / n / 1000; sum += $2 / n / 1000 }
		END { printf "%s %.1f us (vault %.1f, celldb %.1f, audit %.1f)\n",
			rates, sum, us["vault"], us["celldb"], us["audit"] }'
}

for ((round = 1; round <= ${ROUNDS:-3}; round++)); do
	read -r _ plain plain_cpu < <(measure RentQuietly $((2 * round * CALLS)))
	read -r replies audited audited_cpu < <(measure Rent $(((2 * round + 1) * CALLS)))
	printf 'plain %d/s  audited %d/s (%d %%)  its replies alone %d/s\n' \
		"$plain" "$audited" $((100 * audited / plain)) "$replies"
	echo "  CPU time: plain $plain_cpu, audited $audited_cpu"
done
cell -q audit verify | sed -n 1p
