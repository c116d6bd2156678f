#!/usr/bin/env bats
# Offers, quotes and receipts: cell-market(1), cell-market(8).
# shellcheck disable=SC2154 # the helpers set them

bats_require_minimum_version 1.5.0

load stall

teardown() { mesh_stop; }

# by_hand I METHOD: the owner of node I sends stdin to mesh 2's market, as its own market would
by_hand() { mesh_on "$1" cell call market@mesh:m2 "$2" -; }

# to_base64: the members of an object, which commands print as hexadecimal digits
to_base64() {
	/usr/bin/python3 -S -c 'import base64, json, sys
print(json.dumps({k: base64.b64encode(bytes.fromhex(v)).decode() for k, v in json.load(sys.stdin).items()}))'
}

# submit I [FILTER], order I [FILTER [MEMBERS]]: $receipt, or an order with $quote, after that change
submit() { jq "${2:-.}" <<<"$receipt" | to_base64 | by_hand "$1" Submit; }
order() {
	jq "${2:-.}" <<<"$quote" | to_base64 |
		jq "{quote: ., id: (\"a\" * 32), units: 1, timeMs: (now * 1000 | floor), input: \"CBU=\"} + {${3:-}}" |
		by_hand "$1" Execute
}

# orders FIRST LAST: node 1 sends orders with these ids, and signs none. It prints the answers.
orders() {
	local id proof request
	proof=$(to_base64 <<<"$quote")
	for ((id = $1; id <= $2; id++)); do
		printf -v request '{"quote": %s, "id": "%032d", "units": 1, "timeMs": %d000, "input": "CBU="}' \
			"$proof" "$id" "$EPOCHSECONDS"
		by_hand 1 Execute <<<"$request" || true
	done
}

# refused TEXT COMMAND...
refused() {
	run ! "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "a call is sold for a quote, and a changed or repeated receipt is refused" {
	markets_start 3
	mkdir "${home[2]}/run/market.cell.d"
	printf '[serves]\nremote = mesh:*/*\n' >"${home[2]}/run/market.cell.d/serves.conf"
	stall_open 2 5
	[ "$(mesh_on 2 cell market --json | jq -c '[.offers[].open]')" = '[true,true,false]' ]
	[ "$(market_sellers 1 stall)" = 'm2 m2' ]
	[ "$(market_sellers 1 fast:rack7)" = m2 ]
	[ "$(market_sellers 1 fast:rack8)" = '' ]
	run -2 mesh_on 1 cell market find 'a b'
	refused 'only the cell market' mesh_on 1 cell call stall@mesh:m2 Twice '{"n": 1}'

	buys 1 10
	buys 1 10
	refused 'cell market refill story/sums' buys 1 10
	mesh_on 1 cell market refill story/sums
	buys 1 10
	[ "$(mesh_on 1 cell market scores --json | jq '.scores[0].good')" = 3 ]

	# The bytes 28 05 30 01 are the price and the units.
	receipt=$(mesh_on 1 cell market receipts m2 --json | jq '.receipts[0].receipt')
	refused 'is counted already' submit 1
	refused 'sale: the signature is wrong' submit 1 '.terms |= sub("28053001"; "28013001")'
	refused 'sale: the signature is wrong' submit 1 '.terms |= .[:4] + "61" * 32 + .[68:]'
	refused 'purchase: the signature is wrong' submit 1 '.buyer_signature = .seller_signature'
	refused 'purchase: a signature of 0 bytes' submit 1 'del(.buyer_signature)'
	until_so 60 prints m2 market_sellers 3 math
	refused 'between other meshes' submit 3
	signed=$(to_base64 <<<"$receipt")
	own=$(jq '{purpose: "market sale", data: .terms}' <<<"$signed" |
		mesh_on 1 cell call gateway cell.mesh.v1.Mesh/Sign - | jq .signature)
	refused 'another mesh has signed it' by_hand 1 Submit <<<"$(jq ".seller_signature = $own" <<<"$signed")"

	quote=$(mesh_on 1 cell market find math --json | jq '.candidates[0].proof')
	refused 'the signature is wrong' order 1 '.quote |= sub("300538"; "300138")'
	refused 'between other meshes' order 3
	refused 'has no quote' by_hand 1 Execute <<<'{}'
	refused 'a call is one unit' order 1 . 'units: 0'
	refused 'sealed personal data' order 1 . 'input: "+qYJAA=="'
	refused "only the node's owner" by_hand 1 GetStatement <<<'{}'
	refused "only the node's owner" by_hand 1 SetLimit <<<'{"mesh": "m1"}'
	refused 'other meshes may not' by_hand 1 Buy <<<'{}'
	[ "$(order 1 . 'input: ""' | jq -r .error)" = 'the number is missing' ]
	order 1
	refused ALREADY_EXISTS order 1
	# The handler would refuse this input, so it has not run.
	refused 'is taken already' order 1 . 'input: ""'

	market_agrees 1 2
	[ "$(market_line 2 1 '[.sold.credits, .unsigned_credits, .balance]')" = '[15,5,15]' ]
	mesh_on 1 cell market statement | grep -E '^m2 +15 +0 +0 +0 +0 +-15 +- +agrees$'
	refused 'settling needs a ledger' mesh_on 1 cell market settle m2
	mesh_on 2 cell call market Collect | jq -e '.samples[] | select(.name == "cell_market_sold_credits").value == 15'
	mesh_on 2 cell health market

	mesh_on 2 cell -q retire stall
	refused 'is not on offer now' order 1 . 'id: ("b" * 32)'
	[ "$(market_sellers 1 stall)" = '' ]
	mesh_on 1 cell mesh rename m2 m9
	[ "$(market_line 1 9 .balance)" = -15 ]
	mesh_on 1 cell mesh revoke m9
	run -3 mesh_on 1 cell market statement m9
	[ "$(mesh_on 1 cell market receipts "${keys[2]}" -n 2 --json | jq '.receipts | length')" = 2 ]
}

@test "a debt stays within its limit, and a buyer that never signs is paused" {
	local racers=() first
	markets_start 2
	mkdir "${home[2]}/run/market.cell.d"
	printf '[serves]\nremote = mesh:*/*\n' >"${home[2]}/run/market.cell.d/serves.conf"
	stall_open 2 5
	run -2 mesh_on 2 cell market limit m1
	mesh_on 2 cell market limit m1 --credits 0
	refused 'may owe at most 0 credits' buys 1
	[ "$(mesh_on 2 cell market limit m1 --credits 19 --json | jq '.meshes[0].limit')" = 19 ]
	buys 1
	until_so 60 market_agrees 1 2
	quote=$(mesh_on 1 cell market find math --json | jq '.candidates[0].proof')
	for first in 1 3 5 7; do
		mesh_begin 1 orders "$first" $((first + 1))
		racers+=("$begun")
	done
	mesh_await "${racers[@]}"
	orders 9 10
	[ "$(market_line 2 1 '[.balance, .unsigned_credits]')" = '[5,10]' ]
	mesh_on 2 cell market limit m1 --none
	buys 1

	# Copies of one row stand for most of the 1,000 orders.
	until_so 60 prints 10 market_line 2 1 .unsigned_credits
	row=$(mesh_on 2 cell db scan cell_market_unsigned --json | jq -s first)
	jq -c '.id = "copy\(range(995))"' <<<"$row" | mesh_on 2 cell db -q put cell_market_unsigned
	quote=$(mesh_on 1 cell market find math --json | jq '.candidates[0].proof')
	orders 11 15
	[ "$(market_line 2 1 .unsigned_credits)" = 25 ]
	refused '1000 receipts unsigned' buys 1
	until_so 60 health_says 2 'sales to mesh m1 pause'
	by_hand 1 Health <<<'{}' | grep 'its owner sees the reason'
	health_says 2 'sales to mesh m1 pause'
	mesh_on 2 cell mesh revoke m1
	until_so 60 health_says 2 'nobody can buy'
}

# signer_run NAME: a user's cell of that name runs on the node
signer_run() {
	mkdir "$dir/$1"
	# shellcheck disable=SC2086 # lists of words
	cc $flags -I "$CELL_BUILD/gen" -DNAME="\"$1\"" -o "$dir/$1/$1" "$BATS_TEST_DIRNAME/signer.c" \
		"$CELL_BUILD/gen/mesh.cell.c" $libs
	printf '[cell]\nexec = %s\n[uses]\ngateway = app\n' "$1" >"$dir/$1/$1.cell"
	cell -q run "$dir/$1/$1.cell"
}

@test "a user's cell keeps the name market, and cannot sign for the mesh" {
	mesh_up 1
	cell mesh create
	stall_build "$dir/stall" 5
	for cell in notary market; do
		signer_run "$cell"
		refused 'may not sign' cell call "$cell" Sign "{\"purpose\": \"$cell sale\"}"
	done
	refused "a user's cell has that name" cell market statement
	refused "a user's cell has that name" cell run "$dir/stall/stall.cell"
}
