# A chain of the story's own, on loopback. ETH_TOOLS has node_modules with anvil, solc and OpenZeppelin.
# shellcheck disable=SC2034 # the stories use them

load "$CELL_TOP/tests/lib/until"

payee=0xbb00000000000000000000000000000000000000

# token_compile: for setup_file
token_compile() (
	cd "$BATS_FILE_TMPDIR" || return
	cp "$CELL_TOP/tests/real/chain/Token.sol" .
	"$ETH_TOOLS/node_modules/.bin/solcjs" Token.sol --abi --bin --base-path . --include-path "$ETH_TOOLS/node_modules"
)

# anvil_start: sets $url, which is that of faulty_rpc.py; $faults is its folder. $me has $key and all tokens.
anvil_start() {
	local anvil=("$ETH_TOOLS"/node_modules/@foundry-rs/anvil-linux-*/bin/anvil)
	faults=$BATS_TEST_TMPDIR/anvil
	mkdir "$faults"
	"${anvil[0]}" --host 127.0.0.1 --port 0 --accounts 2 \
		--cache-path "$faults/cache" --config-out "$faults/config.json" &>"$faults/log" 3>&- &
	anvil_pids=($!)
	until_so 60 grep -q '127.0.0.1:[1-9]' "$faults/log"
	anvil_port=$(sed -n 's/.*127.0.0.1://p' "$faults/log")
	env -C "$faults" python3 -B "$CELL_TOP/tests/real/chain/faulty_rpc.py" "$anvil_port" &>"$faults/proxy.log" 3>&- &
	anvil_pids+=($!)
	read -r key me stranger < <(jq -r '[.private_keys[0], .available_accounts[]] | join(" ")' "$faults/config.json")
	token=$(rpc eth_sendTransactionSync "{from: \"$me\", data: \"0x$(<"$BATS_FILE_TMPDIR/Token_sol_Token.bin")\"}" |
		jq -r .contractAddress)
	rpc evm_setAutomine false
	mine 4
	until_so 60 test -s "$faults/port"
	url=http://127.0.0.1:$(<"$faults/port")
}

anvil_stop() {
	kill "${anvil_pids[@]}"
	wait "${anvil_pids[@]}" || true
}

# rpc METHOD [PARAMS]: the result; the parameters are in jq's syntax
rpc() {
	jq -n "{jsonrpc: \"2.0\", id: 1, method: \"$1\", params: [${2:-}]}" |
		curl -sSf --noproxy '*' --json @- "http://127.0.0.1:$anvil_port" |
		jq -r 'if .error then error else .result // empty end'
}

mine() { rpc anvil_mine "${1:-1}"; }
# mining COMMAND...: make blocks until it succeeds
mining() { until_so 180 mine_and "$@"; }
mine_and() { mine && "$@"; }
n_nonces() { echo $(($(rpc eth_getTransactionCount "\"$me\", \"${1:-latest}\""))); }

# wallet_sends FROM TO [MEMBERS]: an empty transaction with a high fee
wallet_sends() {
	rpc eth_sendTransaction "{from: \"$1\", to: \"$2\", gas: \"0x20000\", gasPrice: \"0x2000000000\"${3:+, $3}}"
}

# transfers: the amounts that the chain has moved to the payee, sorted
transfers() {
	rpc eth_getLogs "{address: \"$token\", fromBlock: \"0x2\"}" | jq -r '.[].data' |
		xargs -r printf '%d\n' | sort -n | xargs
}

# account_set [OPTION...]: the account treasury, and its token
account_set() {
	cell -q secret set treasury --cell chain <<<"$key"
	until_so 60 cell chain account treasury "$url" --chain-id 31337 --limit 10ether --cell purse \
		--confirmations 4 --poll 200ms "$@"
	until_so 60 cell chain contract treasury token "$token" --token-limit 1e12 --topic token-events
}

# sends AMOUNT...: as the node's owner; an amount is also its reference.
sends() {
	local amount data
	for amount; do
		data=$(printf 'A9059CBB%024dBB%038d%064X' 0 0 "$amount" | basenc -d --base16 | base64 -w 0)
		until_so 60 cell call chain Send \
			"{\"contract\": \"token\", \"reference\": \"$amount\", \"data\": \"$data\"}" || return
	done
}

# record_of REFERENCE [FILTER]: by default, its state
record_of() { cell chain list --json --reference "$1" | jq -r ".transactions[0] | ${2:-.state}"; }
next_block() { cell chain contracts --json | jq -r '.. | .next_block? // empty'; }
has_passed() { [ "$(next_block)" -gt "$1" ]; }
n_confirmed() { cell chain list --json -s confirmed -n 10000 | jq '.transactions | map(select(.is_foreign | not)) | length'; }
n_events() { cell stream topics --json | jq --arg topic "${1:-token-events}" '.. | select(.name? == $topic).messages'; }
health_says() { [[ $(cell health chain --json | jq -r '.instances[].reason') == *"$1"* ]]; }
