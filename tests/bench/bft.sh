#!/usr/bin/env bash
# The rate of a ledger, beside CometBFT's own kvstore.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD COMETBFT=PATH [VALIDATORS=N] [PUTS=N] [ROUNDS=N] tests/bench/bft.sh [-h]

Prints committed puts a second: the median of ROUNDS (3) with PUTS (40000), on VALIDATORS (4).
TXT
}
[ $# -eq 0 ] || { usage; exit 0; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bin:$PATH
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/bft"

puts=${PUTS:-40000} rounds=${ROUNDS:-3}
mapfile -t members < <(seq "${VALIDATORS:-4}")

feed() { python3 "$CELL_TOP/tests/bench/bft/mempool_feed.py" "$@"; }

# kvstore_start I: with the settings and keys of node I, but as another chain on another port
kvstore_start() {
	local folder=${home[$1]}/kvstore
	mkdir -p "$folder"/{run,validator}
	cp -r "${home[$1]}/state/bft.shipped/run/config" "$folder/run"
	sed -i 's/:26656/:26666/g' "$folder/run/config/config.toml"
	sed -i 's/"chain_id":"/&kv/' "$folder/run/config/genesis.json"
	echo '{}' >"$folder/validator/$(ledger_says "$1" .id).json"
	mesh_begin "$1" env -C "$folder" "$COMETBFT" start --home run --proxy_app "${KVSTORE:-persistent_kvstore}" >"$folder/log" 2>&1
}

calls() {
	local i callers=()
	for i in 1 2 3 4; do
		mesh_begin 1 bft_load "$1-$i" $((puts / 4))
		callers+=("$begun")
	done
	mesh_await "${callers[@]}"
}

# timed NAME COMMAND...
timed() {
	local began=${EPOCHREALTIME/./}
	"${@:2}"
	echo $((puts * 1000000 / (${EPOCHREALTIME/./} - began))) >>"$1.rates"
}
median() { sort -n "$1.rates" | sed -n "$(((rounds + 1) / 2))p"; }

trap mesh_stop EXIT
for i in "${members[@]}"; do
	mesh_up "$i"
done
HEARTBEAT=10s ledger_found "${members[@]}"
for i in "${members[@]}"; do
	kvstore_start "$i"
done
cd "${home[1]}"
until_so 60 feed kvstore/run/rpc.sock first 1 2>/dev/null
echo "bft: puts a second; ${#members[@]} validators; load $(cut -d ' ' -f 1 /proc/loadavg)"
for ((round = 0; round < rounds; round++)); do
	timed kvstore feed kvstore/run/rpc.sock "k$round" "$puts"
	nonce=$(ledger_says 1 '.members[0].nonce')
	env -C state/bft.shipped bft_load "s$round" "$puts" "$nonce" >transactions
	timed signed feed state/bft.shipped/run/rpc.sock <transactions
	prints $((nonce + puts)) ledger_says 1 '.members[0].nonce' || { echo 'puts were lost' >&2; exit 1; }
	timed calls calls "c$round"
done
for peer in kvstore calls signed; do
	printf '%-8s %6d %4d %%\n' $peer "$(median $peer)" $((100 * $(median $peer) / $(median kvstore)))
done
