#!/usr/bin/env bats
# Transactions and events on anvil: `make check-chain`. TRANSFERS is a multiple of 10.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load chain/anvil

setup_file() { token_compile; }

setup() {
	anvil_start
	node_start
	compile_setup
	project_enter "$dir/project" purse
	if [ ! -e "$BATS_FILE_TMPDIR/purse" ]; then
		cp "$BATS_TEST_DIRNAME/chain/purse.c" .
		cp "$BATS_FILE_TMPDIR/Token_sol_Token.abi" token.json
		cellc --start $flags -o "$BATS_FILE_TMPDIR/purse" purse.c $main $libs
	fi
	cp "$BATS_FILE_TMPDIR/purse" .
	printf '%s\n' '[cell]' 'exec = purse' 'ready-timeout = 1m' '[uses]' 'celldb = app macro' 'stream = app macro' 'chain = app' >purse.cell
	cell -q run purse.cell
	account_set
}

teardown() {
	cell chain list -n 20 || true
	cell health chain || true
	anvil_stop
	node_stop
}

# purse METHOD REFERENCE [AMOUNT]
purse() { cell call --timeout 2m purse "$1" "{\"reference\": \"$2\", \"amount\": ${3:-0}}"; }
# queue FIRST [LAST]: a transfer of each amount, which is also its reference
queue() { cell call purse pay_all "{\"amount\": $1, \"last\": ${2:-$1}}"; }
heard() { cell db scan heard --json | jq -r .amount | sort -n | xargs; }
n_asked() { grep -c "$1" "$faults/requests" || true; }
has_asked() { [ "$(n_asked "$1")" -ge "$2" ]; }
n_sent() { n_asked eth_sendRawTransaction; }
has_mined() { [ "$(n_nonces)" -ge "$1" ]; }

tables_restore() {
	cell -q disable celldb
	until_so 60 prints '' node_pids celldb
	rm -r "$CELL_STATEDIR/celldb"
	cell db -q restore "$dir/backup"
	cell -q enable celldb
}

@test "transfers under kills and reorganisations are each mined once, and each has one event" {
	local n=${TRANSFERS:-200} victims=(chain egress chain celldb chain stream chain purse) first victim
	local before n_undone=0
	cell chain account treasury --raise-after 2s
	for ((first = 1; first < n; first += 10)); do
		victim=${victims[first / 10 % 8]}
		before=$(n_sent)
		if ((first / 10 % 3)); then rm -f "$faults/mute"; else touch "$faults/mute"; fi
		# Each transfer but the last ten is asked for twice.
		until_so 120 queue $((first > 10 ? first - 10 : 1)) $((first + 9))
		mining has_asked eth_sendRawTransaction $((before + 1))
		until_so 60 node_kill "$victim"
		mining has_mined $((first + 5))
		before=$(n_nonces)
		rpc anvil_reorg "$((3 - first / 10 % 3)), []"
		n_undone=$((n_undone + before - $(n_nonces)))
	done
	mining prints "$n" n_confirmed
	echo "# $((n / 10)) kills; reorganisations have undone $n_undone transactions" >&3
	[ "$n_undone" -gt 0 ]
	[ "$(transfers)" = "$(seq -s ' ' "$n")" ]
	[ "$(n_nonces pending)" = $((n + 1)) ]
	[ "$(cell call purse paid | jq -r .amount)" = $((n * (n + 1) / 2)) ]
	until_so 120 prints "$(transfers)" heard
	[ "$(n_events)" = "$n" ]
	cell chain contract treasury token --topic history --from-block 2
	until_so 120 prints "$n" n_events history
	until_so 60 cell health chain
}

@test "a revert gives its reason, before and after the send" {
	run ! purse pay much 2000000000
	[[ $output == *ERC20InsufficientBalance* ]]
	run ! purse pay odd 666
	[[ $output == *'returns false'* ]]
	[ "$(n_sent)" = 0 ]
	purse pay late 5
	purse pay unmoved 777
	wallet_sends "$stranger" "$token"
	mining prints reverted record_of late
	run ! purse confirm late
	[[ $output == *'closed for today'* ]]
	mining prints reverted record_of unmoved
	until_so 60 health_says 'cell chain dismiss treasury'
	cell chain dismiss treasury
	until_so 60 cell health chain
}

@test "a wrong chain id sends nothing, and nor does another key" {
	cell -q secret set other --cell chain <<<"$key"
	run ! cell chain account other "$url" --chain-id 1 --limit 1ether
	[[ $output == *'chain id 31337'* ]]
	run ! cell chain account other "$url" --chain-id 31337 --limit 1ether
	[[ $output == *'treasury has this key'* ]]
	echo 0x1 >"$faults/chain-id"
	until_so 60 health_says 'has the chain id 1,'
	run ! purse pay a 1
	[[ $output == *'has the chain id 1,'* ]]
	run ! cell call purse paid
	queue 2
	until_so 60 prints queued record_of 2
	printf '%064d' 7 | cell -q secret set treasury --cell chain
	until_so 60 health_says 'a new key'
	rm "$faults/chain-id"
	[ "$(n_sent)" = 0 ]
	cell -q secret set treasury --cell chain <<<"$key"
	mining prints 2 heard
}

@test "limits hold for coins and for tokens, and only for cells with a grant" {
	cell chain contract treasury token --token-limit 100
	purse pay a 60
	purse pay a 60
	run ! purse pay a 61
	[[ $output == *'other values'* ]]
	run ! purse pay b 41
	[[ $output == *'over the token limit'* ]]
	until_so 60 health_says --token-limit
	cell chain contract treasury token --token-limit 101
	cell chain account treasury --limit 1gwei
	run ! purse pay b 41
	[[ $output == *'over the spending limit'* ]]
	cell chain account treasury --limit 1ether
	cell chain revoke treasury purse
	run ! purse pay b 41
	[[ $output == *'cell chain grant treasury purse'* ]]
	cell chain grant treasury purse
	purse pay b 41
	mining prints '41 60' heard
	until_so 60 cell health chain
	run ! cell chain contract treasury typo "$payee"
	[[ $output == *'has no contract at'* ]]
	rpc anvil_setBalance "\"$me\", \"0x1\""
	mine
	queue 0
	until_so 60 health_says 'send coins to'
	cell chain account treasury --limit 1gwei
	until_so 60 prints over_limit record_of 0
}

@test "a stuck fee rises up to its bound, and a cancelled transfer moves nothing" {
	touch "$faults/deaf"
	purse pay a 1
	purse pay b 2
	rpc anvil_setNextBlockBaseFeePerGas 500000000000
	mine
	rm "$faults/deaf"
	cell chain account treasury --raise-after 1s
	until_so 60 health_says --max-fee
	cell chain cancel treasury b
	cell chain account treasury --max-fee 2000gwei
	until_so 60 prints true record_of b '.max_fee > 500e9'
	until_so 60 prints 3 n_nonces pending
	mine 4
	purse confirm a
	[ "$(record_of a '.hashes | length')" = 2 ]
	until_so 60 prints cancelled record_of b
	[ "$(transfers)" = 1 ]
}

@test "a provider that lags, has gaps or throttles loses nothing and repeats nothing" {
	purse pay a 1
	until_so 60 prints 2 n_nonces pending
	touch "$faults/gaps" "$faults/lagging"
	mine 4
	until_so 60 health_says 'nonce 1 is used'
	rm "$faults/gaps"
	purse confirm a
	until_so 60 health_says 'the events of token wait'
	before=$(n_asked eth_estimateGas)
	queue 2
	until_so 60 has_asked eth_estimateGas $((before + 3))
	touch "$faults/quota"
	rm "$faults/lagging"
	until_so 60 health_says 'refuses eth_estimateGas'
	until_so 60 prints 1 heard
	[ "$(record_of 2)" = queued ]
	touch "$faults/throttled"
	rm "$faults/quota"
	until_so 60 prints 3 n_nonces pending
	rm "$faults/throttled"
	mining prints '1 2' heard
	[ "$(transfers)" = '1 2' ]
}

@test "a time-out of the server refuses no transaction" {
	echo -32000 >"$faults/busy"
	queue 1
	for code in -32000 -32003; do
		echo "$code" >"$faults/busy"
		until_so 60 has_asked eth_estimateGas $(($(n_asked eth_estimateGas) + 3))
		[ "$(record_of 1)" = queued ]
	done
	until_so 60 health_says 'refuses eth_estimateGas'
	rm "$faults/busy"
	mining prints 1 heard
}

@test "health names a contract whose events stall, while those of another go on" {
	rpc anvil_setCode "\"$stranger\", \"0x00\""
	echo "$stranger" >"$faults/lost"
	cell chain contract treasury other "$stranger" --topic other-events --from-block 1
	while mine && sleep 0.05; do :; done 3>&- &
	anvil_pids+=($!)
	queue 1
	until_so 60 prints 1 heard
	until_so 60 health_says 'the events of other wait at block 1'
	# Each failure halves the range, and no success of the other contract doubles it again.
	for _ in {1..10}; do
		until_so 60 has_asked eth_getLogs $(($(n_asked eth_getLogs) + 1))
		health_says 'the events of other wait'
	done
	rm "$faults/lost"
	until_so 60 cell health chain
}

@test "an idle topic costs about one request for each look" {
	mine 8
	until_so 60 prints $(($(rpc eth_blockNumber) - 2)) next_block
	: >"$faults/requests"
	until_so 120 has_asked latest 30
	[ "$(n_asked eth_)" -le $((2 * $(n_asked latest))) ]
	queue 1
	mining prints 1 heard
}

held_rounds_await() {
	until_so 60 health_says 'cell chain release'
	mining has_passed $(($(next_block) + 2))
}

@test "a held queue signs nothing until it is released" {
	cell chain hold
	cell health chain
	queue 1
	held_rounds_await
	[ "$(record_of 1) $(n_sent)" = 'queued 0' ]
	cell chain release
	mining prints 1 heard
	until_so 60 cell health chain
}

# Release a held queue, and hold it while the server stalls the first send.
hold_stops_round() {
	local before
	before=$(n_sent)
	echo stalls >"$faults/mode"
	cell chain release
	until_so 60 has_asked eth_sendRawTransaction $((before + 1))
	cell chain hold
	before=$(n_sent)
	rm "$faults/mode"
	held_rounds_await
	[ "$(n_sent)" -le $((before + 1)) ]
}

@test "a hold stops a round that has begun, with queued and with pending transactions" {
	touch "$faults/deaf"
	cell chain hold
	queue 1 5
	hold_stops_round
	[ "$(record_of 5)" = queued ]

	cell chain release
	until_so 60 prints pending record_of 5
	cell chain hold
	held_rounds_await
	hold_stops_round

	rm "$faults/deaf"
	cell chain release
	mining prints '1 2 3 4 5' heard
}

@test "a transaction that is stuck holds only those to its own address" {
	cell chain account treasury --raise-after 1s
	echo "$token" >"$faults/blocked"
	queue 1 2
	until_so 60 prints queued record_of 2
	rpc anvil_setCode "\"$stranger\", \"0x00\""
	cell chain contract treasury other "$stranger" --token-limit none
	cell call chain Send '{"contract": "other", "reference": "other", "data": "AQ=="}'
	mining prints confirmed record_of other
	[ "$(record_of 1) $(record_of 2)" = 'queued queued' ]
	health_says 'refuses eth_estimateGas'
	rm "$faults/blocked"
	mining prints '1 2' heard
}

@test "a provider that splits a batch loses no event" {
	touch "$faults/split"
	queue 1 3
	until_so 60 prints 4 n_nonces pending
	cell -q disable chain
	until_so 60 prints '' node_pids chain
	mine 300
	cell -q enable chain
	until_so 60 cell chain accounts
	until_so 60 prints '1 2 3' heard
	[ "$(n_events)" = 3 ]
}

# catch_up N: the cell misses transfer N, 300 blocks and the log of another contract, and reads them
catch_up() {
	queue "$1"
	until_so 60 prints $(($1 + 1)) n_nonces pending
	cell -q disable chain
	until_so 60 prints '' node_pids chain
	mine 300
	rpc eth_sendTransaction "{from: \"$stranger\", data: \"0x$(<"$BATS_FILE_TMPDIR/Token_sol_Token.bin")\"}"
	mine 4
	: >"$faults/requests"
	cell -q enable chain
	until_so 60 prints $(($(rpc eth_blockNumber) - 2)) next_block
}

@test "the log of another contract proves many blocks at once, and is no event" {
	catch_up 1
	[ "$(n_asked eth_getLogs)" = 3 ]
	until_so 60 prints 1 heard
	[ "$(n_events)" = 1 ]
}

@test "a provider that refuses the logs of other contracts loses no event" {
	touch "$faults/addresses-2"
	catch_up 1
	[ -s "$faults/addresses-2" ]
	touch "$faults/addresses-0"
	catch_up 2
	[ -s "$faults/addresses-0" ]
	until_so 60 prints '1 2' heard
	until_so 60 cell health chain
}

@test "health reports a cell that lacks its grant" {
	cell chain revoke treasury purse
	run ! purse pay a 1
	until_so 60 health_says 'cell chain grant treasury purse'
	cell chain grant treasury purse
	purse pay a 1
	until_so 60 cell health chain
}

@test "another wallet takes a nonce, and the transfer gets the next one" {
	purse pay a 1
	purse pay b 2
	wallet_sends "$me" "$stranger" 'nonce: "0x1"'
	mining prints 2 n_confirmed
	wallet_sends "$me" "$stranger"
	queue 3
	mining prints 3 n_confirmed
	[ "$(transfers)" = '1 2 3' ]
	[ "$(record_of a .nonce) $(record_of 3 .nonce)" = '3 5' ]
}

@test "after a restore nothing is sent twice, even if the server has no old state" {
	touch "$faults/deaf"
	purse pay raised 1
	cell db -q backup "$dir/backup"
	cell chain account treasury --raise-after 1s
	mining prints true record_of raised '.hashes | length > 1'
	rm "$faults/deaf"
	queue 2 3
	mining prints 3 n_confirmed
	mine 40
	purse pay 4 4
	until_so 60 prints 5 n_nonces pending
	touch "$faults/pruned"
	tables_restore
	until_so 60 queue 2 5
	until_so 60 prints queued record_of 5
	mining prints 5 n_confirmed
	mining prints 5 n_events
	[ "$(transfers)" = '1 2 3 4 5' ]
	[ "$(cell chain contracts --json | jq -r '.contracts[].spent')" = 15 ]

	# A backup may also be older than the account.
	cell chain remove treasury
	account_set
	purse pay raised 1
	run ! purse pay 2 7
	[[ $output == *'other values'* ]]
	[ "$(n_nonces pending)" = 6 ]
}

@test "a copy asks the server nothing until chain is released" {
	local before
	cell -q backup "$BATS_TEST_TMPDIR/node.tar"
	cell -q down
	wait "$core"
	rm -r "$CELL_STATEDIR"
	cell -q restore --copy --with-secrets "$BATS_TEST_TMPDIR/node.tar"
	before=$(n_asked eth_)
	node_run
	until_so 60 queue 1
	until_so 60 sh -c 'cell health chain | grep -q "restore --release chain"'
	[ "$(n_asked eth_)" = "$before" ]
	cell restore --release chain
	mining prints confirmed record_of 1
}

@test "health fails when another mesh signs with the same key" {
	purse pay first 1
	mining prints 1 n_confirmed
	(
		NODE_NAME=twin$$ node_start
		trap node_stop EXIT
		cell -q run purse.cell
		account_set
		purse pay theirs 2
		mining prints confirmed record_of theirs
		until_so 60 cell health chain
	)
	purse pay third 3
	mining prints confirmed record_of third
	run -8 cell health chain
	[[ $output == *'another mesh signs with this key'* ]]
	cell chain dismiss treasury
	until_so 60 cell health chain
}

@test "after a restore nothing is paid twice, even if the server hides a signed transaction" {
	purse pay first 1
	mining prints 1 n_confirmed
	cell db -q backup "$dir/backup"
	touch "$faults/deaf"
	queue 2 3
	until_so 60 grep -q "${payee#0x}$(printf %064x 3)" "$faults/sent"
	tables_restore
	until_so 60 prints null record_of 3
	# The nonce before it is free, so the server does not count it as pending.
	rpc eth_sendRawTransaction "\"$(grep -m 1 "${payee#0x}$(printf %064x 3)" "$faults/sent")\""
	rm "$faults/deaf"
	until_so 60 queue 3 4
	mining prints confirmed record_of 4
	[ "$(transfers)" = '1 3 4' ]
	until_so 60 cell health chain
}

@test "a restored node that has never worked for the account pays nothing twice" {
	purse pay first 1
	mining prints 1 n_confirmed
	cell db -q backup "$dir/backup"
	touch "$faults/deaf"
	queue 2 3
	until_so 60 grep -q "${payee#0x}$(printf %064x 3)" "$faults/sent"
	cell -q disable chain
	until_so 60 prints '' node_pids chain
	rm -r "$CELL_STATEDIR"/chain.shipped/{known,signed}
	tables_restore
	cell -q enable chain
	until_so 60 prints null record_of 3
	rpc eth_sendRawTransaction "\"$(grep -m 1 "${payee#0x}$(printf %064x 3)" "$faults/sent")\""
	rm "$faults/deaf"
	until_so 60 queue 3 4
	mining prints confirmed record_of 4
	[ "$(transfers)" = '1 3 4' ]
	[ ! -e "$CELL_STATEDIR/chain.shipped/restored" ]
}

@test "empty transactions take the nonces that a stored mark has, and the tables lack" {
	mark=$CELL_STATEDIR/chain.shipped/signed/31337-${me,,}
	until_so 60 test -e "${mark/signed/known}"
	# A round that is under way would write its own mark.
	cell -q disable chain
	until_so 60 prints '' node_pids chain
	cp "$CELL_TOP/tests/formats/chain-signed-1" "$mark"
	cell -q enable chain
	until_so 60 queue 1
	mining prints confirmed record_of 1
	[ "$(record_of 1 .nonce) $(transfers)" = '3 1' ]
	until_so 60 cell health chain
}

@test "a reorganisation of confirmed blocks stops the account until it is resumed" {
	wallet_sends "$me" "$stranger"
	mine 4
	purse pay a 1
	until_so 60 prints 3 n_nonces pending
	mine 4
	purse confirm a
	rpc anvil_reorg '8, []'
	until_so 60 health_says 'cell chain resume treasury'
	[ "$(transfers)" = '' ]
	queue 2
	cell chain account treasury --raise-after 1s
	cell chain resume treasury
	mining prints confirmed record_of 2
	[ "$(transfers)" = '1 2' ]
	until_so 60 cell health chain
}

@test "a URL's path stays secret, and a long search can be skipped" {
	cell chain remove treasury
	mine 400
	wallet_sends "$me" "$stranger"
	mine 20
	touch "$faults/pruned" "$faults/slow"
	cell -q secret set rpc-path --cell chain <<<$'/v3/marker\r'
	account_set --url-secret rpc-path
	until_so 90 health_says 'cell chain skip treasury'
	cell chain skip treasury
	touch "$faults/deaf"
	purse pay a 1
	[ "$(record_of a .nonce)" = 2 ]
	grep -q ' /v3/marker$' "$faults/requests"
	touch "$faults/quota"
	queue 2
	until_so 60 health_says 'nein: ****'
	run ! cell chain remove treasury
	kill "${anvil_pids[1]}"
	unset 'anvil_pids[1]'
	until_so 60 health_says 'no answer'
	run ! health_says marker
}

has_failed() { cell jobs show payer/tip "$1" --json | jq -e '(.run // .).error | length > 0'; }

@test "a cancelled task stops its queued transaction, and health reports one that a task has left" {
	project_enter "$dir/payer" payer
	cp "$CELL_TOP/tests/integration/chain/payer.c" .
	cellc --start $flags -o payer payer.c "$CELL_BUILD/lib/libcell-chain.a" $main $libs
	printf '%s\n' '[cell]' 'exec = payer' '[uses]' 'celldb = app macro' 'jobs = app' 'chain = app' >payer.cell
	cell chain grant treasury payer
	cell -q run payer.cell
	touch "$faults/quota"
	for name in early late; do
		cell jobs run payer/tip --id $name "{\"reference\": \"$name\"}"
		until_so 60 has_failed $name
	done
	cell jobs cancel payer/tip early
	rm "$faults/quota"
	mining prints confirmed record_of late
	[ "$(record_of early)" = cancelled ]
	until_so 60 health_says 'after its run had left'
	cell call chain Find '{"reference": "late"}'
	[ "$(record_of late .has_alert)" = true ]
	cell jobs retry payer/tip late
	until_so 60 cell health chain
}
