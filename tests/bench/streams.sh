#!/usr/bin/env bash
# Publishing to the embedded log, beside Kafka and JetStream.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/streams.sh [-h] [-n ROUNDS] [-t MS] [embedded|nats|kafka]...

Measures 64 publishers of 1 KiB, with a sync before each answer and without. The peers take
turns. Prints the medians of the rounds, and the targets.

  -n ROUNDS  (5)
  -t MS      of one peer's turn (700)
TXT
}

rounds=5 ms=700
while getopts hn:t: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) ms=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -gt 0 ] || set -- embedded nats kafka

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench:$PATH:/usr/sbin
KAFKA_JAVA='-Xmx1g -XX:+UseSerialGC'
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/brokers"

# A peer is "SYNC NAME". Its line in `ways` is a run directory, and the words of streams_load.
declare -A ways
peers=() nodes=() servers=()
peer_add() {
	peers+=("$1")
	ways[$1]="$CELL_RUNDIR ${*:2}"
}
publish() {
	local rundir client topic address
	read -r rundir client topic address <<<"${ways[$1]}"
	CELL_RUNDIR=$rundir streams_load "$client" "$topic" "$2" "$address"
}

# node_add STATE-FOLDER
node_add() {
	NODE_NAME=bench$$-${#nodes[@]} NODE_STATE=$1 node_start
	nodes+=("$core")
}
# server_add KIND NAME [CONF-LINE...]: also a node that uses it
server_add() {
	servers+=("$data/$2")
	server_start "$1" "$data/$2" "${@:3}"
	node_add "$data/$2-node"
	server_use
}

# The embedded log always syncs. In memory, that costs nothing.
embedded_start() {
	node_add "$data/embedded"
	peer_add 'yes embedded' cell t
	node_add "$memory/embedded"
	peer_add 'no embedded' cell t
}

# The peer through Cell comes first, and so creates the topic.
nats_start() {
	server_add nats nats
	peer_add 'no cell-nats' cell t
	peer_add 'no nats' nats t "$server_address"
	if [[ $(nats-server --version) == *' v2.'[0-9].* ]]; then
		echo "$(nats-server --version) cannot sync each message; 2.10 can"
		return
	fi
	server_add nats nats-sync "jetstream { store_dir: \"$data/nats-sync\", sync_interval: always }"
	peer_add 'yes cell-nats' cell t
	peer_add 'yes nats' nats t "$server_address"
}

kafka_start() {
	local sync
	server_add kafka kafka num.partitions=1 num.network.threads=3 num.io.threads=8
	for sync in yes no; do
		peer_add "$sync cell-kafka" cell "$sync"
		peer_add "$sync kafka" kafka "$sync" "$server_address"
	done
	until_so 120 publish 'yes cell-kafka' 10 >/dev/null 2>&1
	kafka_configs yes --alter --add-config flush.messages=1 >/dev/null 2>&1
	publish 'no cell-kafka' $((ms * 15)) >/dev/null # Java compiles
}

cleanup() {
	set +e
	kill "${nodes[@]}"
	wait "${nodes[@]}"
	for server_home in "${servers[@]}"; do server_stop; done
	rm -rf "$work" "$data" "$memory"
}

work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
data=$(mktemp -d "$CELL_BUILD/bench-streams.XXXXXX")
memory=$(mktemp -d /dev/shm/cell-bench.XXXXXX)
chmod 755 "$work" "$data" "$memory"
export TMPDIR=$work LC_ALL=C
cd "$work"
trap cleanup EXIT

echo "streams: 64 publishers of 1 KiB, data on $(findmnt -no FSTYPE -T "$data" | tail -n 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
for kind; do "${kind}_start"; done
for peer in "${peers[@]}"; do publish "$peer" 100 >/dev/null; done
for ((round = 1; round <= rounds; round++)); do
	for turn in "${!peers[@]}"; do
		peer=${peers[(round + turn) % ${#peers[@]}]}
		rate=$(publish "$peer" "$ms")
		echo "$round $peer $rate" >>results
	done
done
awk -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" -f "$CELL_TOP/tests/bench/streams.awk" results
