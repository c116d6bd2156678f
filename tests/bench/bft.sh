#!/usr/bin/env bash
# The rate of a ledger, beside CometBFT's own kvstore.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD COMETBFT=PATH [VALIDATORS=N] [PUTS=N] [ROUNDS=N] tests/bench/bft.sh [-h]

Prints committed puts a second: the median of ROUNDS (3), on VALIDATORS (4).
PUTS is by default as many as kvstore takes in 4 s.
No round begins after 90 s. CometBFT's abci-cli must be beside COMETBFT.
TXT
}
[ $# -eq 0 ] || { usage; exit 0; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bin:$PATH
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/bft"

puts=${PUTS:-} rounds=${ROUNDS:-3}
declare -A processes
mapfile -t members < <(seq "${VALIDATORS:-4}")

feed() { python3 "$CELL_TOP/tests/bench/bft/mempool_feed.py" "$@"; }

# peer_begin I LOAD COMMAND...: in the cgroup of node I's cell, to get the same share of the CPU
peer_begin() {
	local group
	mesh_begin "$1" env -C "${home[$1]}/$2" "${@:3}" >>"${home[$1]}/$2/log" 2>&1
	processes[$2]+=" $begun"
	group=$(awk -F : '$2 ~ /(^|,)cpu(,|$)/ || $1 == 0 { print $2 $3; exit }' "/proc/$(mesh_on "$1" node_pids bft)/cgroup")
	[[ $group != *[/@]bft-* ]] || echo "$begun" >"/sys/fs/cgroup/$group/cgroup.procs"
}

# CometBFT may hang at a SIGTERM once its application has ended.
stop() {
	local pid
	for pid in ${processes[kvstore]} ${processes[socket]}; do
		kill -9 "$pid" || true
		wait "$pid" || true
	done 2>/dev/null
	mesh_stop
}

# kvstore_start I LOAD PORT: with the settings and keys of node I, but as another chain
kvstore_start() {
	local folder=${home[$1]}/$2 app=persistent_kvstore
	mkdir -p "$folder"/{run,validator}
	cp -r "${home[$1]}/state/bft.shipped/run/config" "$folder/run"
	sed -i "s/:26656/:$3/g" "$folder/run/config/config.toml"
	sed -i "s/\"chain_id\":\"/&$2/" "$folder/run/config/genesis.json"
	echo '{}' >"$folder/validator/$(ledger_says "$1" .id).json"
	if [ "$2" = socket ]; then
		app=unix://app.sock
		peer_begin "$1" "$2" "${COMETBFT%/*}/abci-cli" kvstore --address $app --persist rows
		until_so 60 test -S "$folder/app.sock"
	fi
	peer_begin "$1" "$2" "$COMETBFT" start --home run --proxy_app $app
}

calls() {
	local i callers=()
	for i in 1 2 3 4; do
		mesh_begin 1 bft_load "$1-$i" $((puts / 4))
		callers+=("$begun")
	done
	mesh_await "${callers[@]}"
}

# cpu_us LOAD REGEX: the CPU time of its processes with such a name
cpu_us() {
	local pid stats=()
	for pid in ${processes[$1]}; do
		stats+=("/proc/$pid/stat")
	done
	{ cat "${stats[@]}" 2>/dev/null || true; } |
		awk -v name="^[(]($2)[)]$" -v hz="$(getconf CLK_TCK)" \
			'$2 ~ name { sum += $14 + $15 } END { printf "%.0f\n", sum * 1e6 / hz }'
}

# timed LOAD COMMAND...
timed() {
	local began comet app applied=$((puts * ${#members[@]}))
	comet=$(cpu_us "$1" cometbft) app=$(cpu_us "$1" 'bft|abci-cli') began=${EPOCHREALTIME/./}
	"${@:2}"
	echo $((puts * 1000000 / (${EPOCHREALTIME/./} - began))) >>"$1.rate"
	sleep 1 # the other validators finish
	echo $((($(cpu_us "$1" cometbft) - comet) / applied)) >>"$1.comet"
	echo $((($(cpu_us "$1" 'bft|abci-cli') - app) / applied)) >>"$1.app"
}
median() { sort -n "$1" | sed -n "$(((round + 1) / 2))p"; }

trap stop EXIT
for i in "${members[@]}"; do
	mesh_up "$i"
done
HEARTBEAT=10s ledger_found "${members[@]}"
for i in "${members[@]}"; do
	kvstore_start "$i" kvstore 26666
	kvstore_start "$i" socket 26676
	processes[signed]+=" $(mesh_pids "$i")"
done
cd "${home[1]}"
for peer in kvstore socket; do
	until_so 60 feed $peer/run/rpc.sock first 1 2>/dev/null
done
processes[calls]=${processes[signed]}
if [ -z "$puts" ]; then
	puts=2000 timed kvstore feed kvstore/run/rpc.sock warm 2000
	puts=$((4 * $(<kvstore.rate)))
	rm kvstore.*
fi
for ((round = 0; round == 0 || (round < rounds && SECONDS < 90); round++)); do
	for peer in kvstore socket; do
		timed $peer feed $peer/run/rpc.sock "k$round" "$puts"
	done
	nonce=$(ledger_says 1 '.members[0].nonce')
	env -C state/bft.shipped bft_load "s$round" "$puts" "$nonce" >transactions
	timed signed feed state/bft.shipped/run/rpc.sock <transactions
	prints $((nonce + puts)) ledger_says 1 '.members[0].nonce' || { echo 'puts were lost' >&2; exit 1; }
	timed calls calls "c$round"
done
echo "bft: ${#members[@]} validators; rounds: $round; load $(cut -d ' ' -f 1 /proc/loadavg)"
row() { printf '%-8s %7s %13s %12s %12s %15s\n' "$@"; }
row '' puts/s '% of kvstore' '% of socket' 'CometBFT us' 'application us'
for peer in kvstore socket signed calls; do
	rate=$(median $peer.rate)
	row $peer "$rate" $((100 * rate / $(median kvstore.rate))) $((100 * rate / $(median socket.rate))) \
		"$(median $peer.comet)" "$(median $peer.app)"
done
