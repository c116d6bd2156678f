#!/usr/bin/env bash
# Updates of live documents, beside the server of y-websocket.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD [ROUNDS=N] [TURN=SECONDS] tests/bench/collab.sh [-h] [LOAD...]

Prints the servers' CPU time for one update: the median of ROUNDS (3) with a TURN (4) for each.
A LOAD is DOCUMENTSxCLIENTSxRATE: the clients of each document, and their edits a second each.
The default is 1x20x50 1x20x5 20x5x5 1x2x5.
TXT
}
[[ ${1:-} != -* ]] || { usage; exit 0; }
[ $# -gt 0 ] || set -- 1x20x50 1x20x5 20x5x5 1x2x5

die() {
	echo "collab.sh: $*" >&2
	exit 1
}

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
sources=$CELL_TOP/tests/bench/collab built=$CELL_BUILD/tests/bench/collab
[ -d "$built/node_modules" ] || die 'run make bench-collab'
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/bench/servers"

reference_run() {
	HOST=${1%:*} PORT=${1#*:} exec node "$built/node_modules/@y/websocket-server/src/server.js"
}

# measure LOAD PEER: print the edits of one turn, and the CPU time of all the server's processes
measure() {
	local all before edits
	# shellcheck disable=SC2086 # three numbers
	coproc node "$built/typists.mjs" "${urls[$2]}" "${TURN:-4}" ${1//x/ }
	read -r <&"${COPROC[0]}" || die "$2 takes no clients"
	mapfile -t all < <(family "${pids[$2]:-$core}")
	before=$(cpu_ns "${all[@]}")
	echo >&"${COPROC[1]}"
	read -r edits <&"${COPROC[0]}" || die "$2 has lost edits"
	echo "$edits $(($(cpu_ns "${all[@]}") - before))"
	[ "$(family "${all[0]}" | xargs)" = "${all[*]}" ] || die 'processes came or went; use a quiet machine'
	echo >&"${COPROC[1]}"
	wait
}

NODE_NAME=bench$$ node_start
trap 'kill "${pids[@]}" 2>/dev/null || true; node_stop' EXIT
cd "$dir"
cp "$sources/typists.mjs" "$CELL_TOP/tests/real/collab/client.mjs" "$built"
echo "collab: CPU time for an update; node $(node -v); load $(cut -d ' ' -f 1 /proc/loadavg)"
MANIFEST='[uses]\ncollab = app' http_app notes "$sources/notes.c" -O2
urls+=([cell]="$url/collab/note")
peer_start reference reference_run
for load; do
	for ((round = 0; round <= ${ROUNDS:-3}; round++)); do
		for peer in cell reference; do
			figures=$(measure "$load" $peer)
			echo "$round $load $peer $figures"
		done
		# An idle worker that ended within a turn would take its time with it.
		cell -q retire collab
	done
done >results
awk -v rounds="${ROUNDS:-3}" -f "$sources/../rounds.awk" -f "$sources/report.awk" results
