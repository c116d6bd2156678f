#!/usr/bin/env bats
# Payments against localstripe and stripe-mock, on loopback: `make check-payment`.
# STRIPE_TOOLS has stripe-mock, and py/ with localstripe and stripe. CHECKOUTS is a multiple of 20, from 100.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/integration/payment/till"

setup_file() {
	"$STRIPE_TOOLS/stripe-mock" -strict-version-check -http-unix "$BATS_FILE_TMPDIR/mock" \
		-https-unix "$BATS_FILE_TMPDIR/mock-tls" &>"$BATS_FILE_TMPDIR/mock.log" 3>&- &
	export mock_pid=$!
	until_so 120 test -S "$BATS_FILE_TMPDIR/mock"
}
teardown_file() { kill "$mock_pid"; }

setup() {
	server=$BATS_TEST_TMPDIR
	env -C "$server" "$STRIPE_TOOLS/py/bin/python" -B "$BATS_TEST_DIRNAME/stripe_server.py" \
		"$BATS_FILE_TMPDIR/mock" 2>"$server/log" 3>&- &
	server_pid=$!
	node_start
	till_build "$dir/project"
	cell -q run till.cell
	until_so 60 test -s "$server/port"
	url=http://127.0.0.1:$(<"$server/port")
	secrets_set
}

secrets_set() {
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	cell -q secret set stripe-hook --cell payment <<<whsec_story
}

teardown() {
	kill "$server_pid"
	wait "$server_pid" || true
	tail "$server/log"
	cell payment list -n 10 || true
	if [ -n "${has_mesh:-}" ]; then mesh_stop; else node_stop; fi
}

stripe_use() { cell -q payment stripe stripe-key "$url" --cell till --webhook-secret stripe-hook "$@"; }
# api PATH [CURL-OPTION...]
api() { curl -sSf --noproxy '*' -H 'Authorization: Bearer sk_test_123' "$url$1" "${@:2}"; }
# amounts charges|refunds: those that have succeeded at the server, sorted
amounts() { api "/v1/$1?limit=100000" | jq '.data[] | select(.status == "succeeded").amount' | sort -n | xargs; }
all_accepted() { [ "$(cut -d ' ' -f 1 "$server/requests" | sort -u)" = 200 ]; }
n_ended() { cell jobs list till --json | jq '.. | select(.job? == "till/checkout") | .done + .failed + .cancelled'; }
has_confirmed() { [ "$(grep -c confirm "$server/requests")" -ge "$1" ]; }

# have_ended N: a run that has met many kills has a long pause, which this ends
have_ended() {
	cell -q jobs retry till/checkout --all --state waiting || true
	[ "$(n_ended)" -ge "$1" ]
}

# asking_card: the id of a new card that needs an action, as JSON
asking_card() {
	api /v1/payment_methods -d 'type=card&card[number]=4000002760003184&card[cvc]=123' \
		-d "card[exp_month]=12&card[exp_year]=$(($(date +%Y) + 1))" | jq .id
}

# acts REFERENCE true|false: charge such a card, and answer as its owner
acts() {
	local secret
	secret=$(till charge "$1" "method: $(asking_card), wait: \"1h\"" | jq -r .secret)
	[ "$(payment_of "$1")" = needs_action ]
	api "/v1/payment_intents/${secret%_secret_*}/_authenticate" -d "client_secret=$secret&success=$2" >/dev/null
}

# signed BODY [AGE [SECRET]]: the header, by Stripe's library
signed() {
	"$STRIPE_TOOLS/py/bin/python" -c 'import stripe, sys, time
print(stripe.WebhookSignature.generate_signature_header(sys.argv[1], sys.argv[3], int(time.time()) - int(sys.argv[2])))' \
		"$1" "${2:-0}" "${3:-whsec_story}"
}

# posts BODY HEADER: prints the status
posts() {
	curl -s --noproxy '*' -o /dev/null -w '%{http_code}' -H "Stripe-Signature: $2" --json "$1" \
		"$(cell http address)/webhooks/till/stripe-key"
}

@test "Stripe is a setting, and stripe-mock accepts each kind of request" {
	till charge a
	run ! stripe_use
	[[ $output == *--no-search* ]]
	touch "$server"/{search,keys}
	cell payment stripe stripe-key "$url/" --cell office
	run ! till charge a
	until_so 60 health_says 'cell payment grant stripe-key till'
	cell payment grant stripe-key till
	until_so 60 cell health payment

	[ "$(till charge a | jq -r .provider)" = stripe ]
	till refund a 'amount: 300, key: "cup"'
	till refund a
	[ "$(amounts refunds)" = '300 700' ]
	till charge 'b&amount=1 é' 'hold: true, amount: 2000'
	till capture 'b&amount=1 é'
	acts yes true
	till await yes
	acts no false
	run ! till await no
	[ "$(api "/v1/payment_intents/$(payment_of no .provider_id)" | jq -r .status)" = canceled ]
	run ! till charge poor 'method: "pm_card_chargeCustomerFail"'
	[ "$(payment_of poor .decline_code)" = card_declined ]
	run ! till charge wrong 'method: "pm_missing"'
	[ "$(payment_of wrong)" = declined ]
	[ "$(amounts charges)" = '1000 1000 2000' ]
	api /v1/customers -d name=Ada | jq '{account: "stripe-key", request: {customer: .id, hold: true, off_session: true,
		reference: "held", amount: 900, currency: "eur", method: "pm_card_visa"}}' | cell call payment ChargeOffSession -
	till refund held
	[ "$(payment_of held)" = cancelled ]
	run ! till charge_other a
	[[ $output == *'other-key is not set up'* ]]

	cell payment reconcile
	diff <(LC_ALL=C sort -u "$server/requests") - <<-E
		200 GET /v1/disputes
		200 GET /v1/events
		200 GET /v1/payment_intents
		200 GET /v1/payment_intents/ID
		200 GET /v1/payment_intents/search
		200 GET /v1/refunds
		200 POST /v1/payment_intents
		200 POST /v1/payment_intents/ID/cancel
		200 POST /v1/payment_intents/ID/capture
		200 POST /v1/payment_intents/ID/confirm
		200 POST /v1/refunds
	E
}

@test "health tells of an unknown outcome, which is looked up" {
	stripe_use --no-search
	echo '1 confirm' >"$server/drop"
	touch "$server/then-down"
	run -4 till charge a
	run -4 till charge never 'amount: 77'
	[ "$(payment_of a)" = unknown ]
	until_so 60 health_says 'unknown outcome'
	cell payment list --trouble | grep 503
	cell payment abandon "$(payment_of never .id)"
	node_kill payment
	rm "$server"/{drop,down}
	until_so 120 health_says "cell payment refund $(payment_of a .id)"
	till charge a
	run ! till charge never 'amount: 77'
	until_so 60 cell health payment
	[ "$(amounts charges)" = 1000 ]
}

@test "a charge that may wait returns while Stripe hangs, and health tells if nobody asks again" {
	stripe_use --no-search
	echo . >"$server/hold"
	till charge a 'wait: "1h"'
	[ "$(payment_of a)" = unknown ]
	rm "$server/hold"
	until_so 120 health_says "cell payment refund $(payment_of a .id)"
	till await a
	until_so 60 cell health payment
}

@test "neither a transaction nor the test ledger hides what has happened at Stripe" {
	stripe_use --no-search
	till charge a
	echo refunds >"$server/down"
	run -4 till refund a 'key: "cup"'
	cell payment abandon "$(payment_of a .id)"
	run ! till refund_atomic a 'key: "cup"'
	[[ $output == *'Stripe has refused that'* ]]
	cell payment ledger stripe-key
	run -4 till charge a
	[[ $output == *'is at Stripe'* ]]
	till charge b
}

@test "a webhook counts also while Stripe is being asked" {
	local back
	stripe_use --no-search
	till charge a
	back=$(api /v1/charges | jq '{id: "evt_back", type: "charge.refunded", data: {object: .data[0]}}')
	echo refunds >"$server/hold"
	[ "$(posts "$back" "$(signed "$back")")" = 204 ]
	until_so 60 test -s "$server/held"
	api /v1/refunds -d "amount=250&payment_intent=$(payment_of a .provider_id)"
	[ "$(posts "$back" "$(signed "$back")")" = 204 ]
	rm "$server/hold"
	until_so 60 prints 250 payment_of a .refunded
}

@test "a restore causes no second charge or refund, with the key or with the search" {
	touch "$server/keys"
	echo late >"$server/search"
	stripe_use
	cell db -q backup "$dir/backup"
	# The program is faster than the reconciliation.
	echo 'GET /v1/payment_intents\?limit=100' >"$server/down"
	for round in first within-a-day after-a-day; do
		if [ $round = after-a-day ]; then
			rm "$server/keys"
			: >"$server/search"
		fi
		until_so 60 prints null payment_of a
		till charge a
		till refund a 'amount: 300, key: "cup"'
		[ "$(amounts charges) $(amounts refunds) $(payment_of a .refunded)" = '1000 300 300' ]
		cell -q disable celldb
		until_so 60 prints '' node_pids celldb
		rm -r "$CELL_STATEDIR/celldb"
		cell db -q restore "$dir/backup"
		cell -q enable celldb
	done
	# Another order has got the same number.
	until_so 60 till charge a 'amount: 2000'
	[ "$(amounts charges)" = '1000 2000' ]
}

@test "three servers charge once, finish the payment of a lost one, and are restored" {
	local pids=()
	node_stop
	cd "$server"
	has_mesh=yes
	servers_new 1 2 3
	secrets_set
	echo late >search
	until_so 60 stripe_use
	mesh_on 2 cell payment allow
	mesh_on 3 cell payment allow
	until_so 60 cell health --mesh
	for i in 1 2 3 1 2 3; do
		until_so 60 mesh_on $i charges together 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	until_so 60 prints succeeded payment_of together
	cell -q backup --mesh mesh.tar

	echo '1 confirm' >drop
	touch then-down
	[ "$(charges lost | jq -r .receipt.state)" = STATE_UNKNOWN ]
	mesh_kill 1
	rm drop down
	servers_at 2
	until_so 120 prints succeeded payment_of lost
	[ "$(amounts charges)" = '5 5' ]

	servers_lose 2 3
	servers_new 4 5 6
	cell -q restore mesh.tar
	: >search
	for i in 4 5 6; do
		until_so 60 mesh_on $i health_says 'cell payment allow'
	done
	[ "$(payment_of lost)" = null ]
	until_so 60 cell payment allow
	until_so 120 health_says 'has no order'
	until_so 60 charges lost
	until_so 60 prints succeeded payment_of lost
	for i in 4 5 6; do
		until_so 60 mesh_on $i cell health payment
	done
	[ "$(amounts charges)" = '5 5' ]
}

@test "a signed webhook arrives once and in any order; a changed or old one is refused" {
	local paid back header
	stripe_use --no-search
	till charge a
	paid=$(api /v1/events | jq '.data[] | select(.type == "payment_intent.succeeded")')
	api /v1/refunds -d "amount=250&payment_intent=$(payment_of a .provider_id)"
	back=$(api /v1/charges | jq '{id: "evt_back", type: "charge.refunded", note: "é", data: {object: .data[0]}}')
	header=$(signed "$paid")

	[ "$(posts "${paid/1000/9000}" "$header")" = 400 ]
	[ "$(posts "$paid" "$(signed "$paid" 310)")" = 400 ]
	[ "$(posts "$paid" "$(signed "$paid" 0 whsec_other)")" = 400 ]
	[ "$(posts "$paid" '')" = 400 ]
	[ "$(posts "$back" "$(signed "$back")")" = 204 ]
	until_so 60 prints refunded:a:250 heard
	until_so 60 prints 250 payment_of a .refunded
	[ "$(posts "$paid" "$header")" = 204 ]
	until_so 60 prints 'refunded:a:250 succeeded:a:1000' heard
	node_kill till
	until_so 60 prints 204 posts "$paid" "$(signed "$paid")"
	paid=$(jq '.id = "evt_twin"' <<<"$paid")
	[ "$(posts "$paid" "$(signed "$paid")")" = 204 ]

	# localstripe sends this one itself.
	api /_config/webhooks/till -d "secret=whsec_story&url=$(cell http address)/webhooks/till/stripe-key"
	till charge b
	until_so 60 prints 'refunded:a:250 succeeded:a:1000 succeeded:b:1000' heard
}

@test "health tells of a webhook's wrong secret or missing grant, but not of a stranger" {
	local paid forged
	stripe_use --no-search
	till charge a
	paid=$(api /v1/events | jq '.data[] | select(.type == "payment_intent.succeeded")')
	forged=$(signed "$paid" 0 whsec_other)
	[ "$(posts "${paid//pi_/pi_x}" "$forged")" = 400 ]
	till charge b
	cell health payment

	cell payment stripe stripe-key "$url" --cell office --webhook-secret stripe-hook --no-search
	[ "$(posts "$paid" "$(signed "$paid")")" = 400 ]
	until_so 60 health_says 'cell payment grant stripe-key till'
	cell payment grant stripe-key till
	until_so 60 cell health payment

	[ "$(posts "$paid" "$(signed "$paid" 0 whsec_new)")" = 400 ]
	until_so 60 health_says 'cell secret set stripe-hook'
	cell secret set stripe-hook <<<whsec_new
	until_so 60 cell health payment

	[ "$(posts "$paid" "$(signed "$paid" 0 whsec_new)")" = 204 ]
	[ "$(posts "$paid" "$forged")" = 400 ]
	till charge c
	cell health payment
}

@test "a payment of the test mode does not count under a live key" {
	local paid
	stripe_use --no-search
	till charge a
	paid=$(api /v1/events | jq '.data[] | select(.type == "payment_intent.succeeded")')
	cell secret set stripe-key <<<sk_live_123
	for method in charge await capture; do
		run ! till $method a
		[[ $output == *'a live charge needs a new reference'* ]]
	done
	[ "$(posts "$paid" "$(signed "$paid")")" = 204 ]
	# This twin would make no run if the first had made one.
	paid=$(jq '.livemode = true | .data.object.amount_received = 7' <<<"$paid")
	[ "$(posts "$paid" "$(signed "$paid")")" = 204 ]
	until_so 60 prints succeeded:a:7 heard
	till charge b
}

@test "checkouts with dropped replies and kills charge once each, without idempotency keys" {
	local n=${CHECKOUTS:-500} victims=(payment till egress payment jobs celldb) first victim
	stripe_use --no-search
	echo '0.15 .' >"$server/drop"
	for ((first = 1; first < n; first += 20)); do
		victim=${victims[first / 20 % 6]}
		until_so 120 cell call till order_many "{\"first\": $first, \"last\": $((first + 19))}"
		until_so 120 has_confirmed $((first - 10))
		until_so 60 node_kill "$victim"
		cell -q run "$victim" || true # it need not wait for its restart
	done
	until_so 120 has_confirmed $((n - 10))
	rm "$server/drop"
	until_so 300 have_ended "$n"
	until_so 120 prints "$(seq 1010 10 $((1000 + n)) | xargs)" amounts refunds
	until_so 120 cell health payment
	[ "$(amounts charges)" = "$(seq 1001 $((1000 + n)) | xargs)" ]
	[ "$(cell payment list -n 10000 --json | jq '.payments[].captured' | sort -n | xargs)" = "$(amounts charges)" ]
	grep -q confirm "$server/dropped"
	all_accepted
	echo "# $n checkouts, $((n / 20)) kills, $(wc -l <"$server/dropped") of $(wc -l <"$server/requests") replies dropped" >&3
}

# ---- the books ----

SUMS='{reference, captured, refunded, refund_pending, refund_failed, charged_back}'
our_books() { cell payment list -n 10000 --json | jq -c ".payments[] | select(.captured > 0) | $SUMS" | sort; }
their_books() { api /bank/books | jq -c ".[] | $SUMS" | sort; }
books_agree() { diff <(our_books) <(their_books); }
# all_heard: the listener has got each charge once. Each order has its own amount.
all_heard() { [ "$(heard | grep -o 'succeeded:[^ ]*' | cut -d : -f 3 | sort -n | xargs)" = "$(amounts charges)" ]; }

# nudged COMMAND...: end the pauses of runs that have met kills, and then run it
nudged() {
	cell -q jobs retry till/checkout --all --state waiting || true
	"$@"
}

# The cell cancels no open payment that has no order.
unfinished() {
	cell payment list -n 10000 --json | jq -c '.payments[] |
		select(.error != "" or .state == "unknown" or (.state == "needs_action" and (.has_no_order | not)))'
}
is_compared() {
	[ ! -e "$CELL_STATEDIR/payment.shipped/restored" ] || return
	cell call payment ListPositions '{}' | jq -e '.accounts[0].isRestored | not' >/dev/null
}
webhooks_connect() { api /_config/webhooks/till -d "secret=whsec_story&url=$(cell http address)/webhooks/till/stripe-key"; }

# bank disputes|refunds N AMOUNT STATUS OUTCOME: begin one for order N. bank_decides ends it.
bank() {
	local intent id
	until_so 120 nudged prints succeeded payment_of "order-$2"
	intent=$(payment_of "order-$2" .provider_id)
	id=$(api "/bank/$1" -d "payment_intent=$intent&amount=$3&status=$4" | jq -r .id)
	echo "$1 $id $5" >>"$server/undecided"
}

bank_decides() {
	local name id status
	while read -r name id status; do
		api "/bank/$name" -d "id=$id&status=$status" >/dev/null
	done <"$server/undecided"
	: >"$server/undecided"
}

# round_play FIRST: 20 checkouts. One more customer leaves while the bank asks her.
round_play() {
	local first=$1 disputes=(lost won) refunds=(failed succeeded pending) round=$(($1 / 20))
	local victims=(payment till egress payment jobs celldb)
	until_so 120 cell call till order_many "{\"first\": $first, \"last\": $((first + 19))}"
	cell jobs cancel till/checkout "order-$((first + 18))" || true # it may have ended
	until_so 120 till order "left-$first" "method: $(asking_card), wait: \"1h\""
	bank_decides
	bank disputes $((first + 1)) $((1001 + first)) needs_response "${disputes[round % 2]}"
	bank refunds $((first + 2)) 333 pending "${refunds[round % 3]}"
	until_so 120 nudged prints needs_action payment_of "left-$first"
	until_so 60 cell jobs cancel till/checkout "left-$first"
	until_so 60 node_kill "${victims[round % 6]}"
	cell -q run "${victims[round % 6]}" || true # it need not wait for its restart
}

node_restore() {
	cell -q down --force --drain 100ms
	wait "$core" || true
	rm -r "$CELL_STATEDIR"
	cell -q restore "$dir/node.tar"
	rm "$dir"/node.tar*
	node_run
	until_so 120 is_compared
	until_so 60 cell -q run till.cell
	until_so 60 webhooks_connect
}

# Each restore loses the orders of a fifth of the rounds.
@test "after refunds, disputes, cancellations, lost webhooks, kills and two restores, the books agree" {
	local n=${CHECKOUTS:-500} round lost=()
	local rounds=$((n / 20))
	[ "$rounds" -ge 5 ]
	touch "$server"/{keys,search,undecided}
	stripe_use
	webhooks_connect
	echo '0.05 .' >"$server/drop"
	echo 0.5 >"$server/lose"
	for ((round = 0; round < rounds; round++)); do
		if ((round == rounds / 5 || round == 3 * rounds / 5)); then
			until_so 120 cell -q backup "$dir/node.tar"
		fi
		round_play $((20 * round + 1))
		if [ -e "$dir/node.tar" ]; then
			mapfile -t -O ${#lost[@]} lost < <(seq -f order-%g $((20 * round + 1)) $((20 * round + 20)))
		fi
		if ((round == 2 * rounds / 5 - 1 || round == 4 * rounds / 5 - 1)); then
			node_restore
		fi
	done
	rm "$server/drop"
	echo 1 >"$server/lose"
	bank_decides
	until_so 300 have_ended $(((n - ${#lost[@]}) * 21 / 20))
	until_so 120 prints '' unfinished || { unfinished; false; }
	until_so 180 books_agree >/dev/null || books_agree

	[ -z "$(their_books | jq -r .reference | uniq -d)" ]
	their_books | jq -r 'select(.captured > .refunded + .charged_back).reference' |
		grep -Fxf <(printf '%s\n' "${lost[@]}") | sort >"$dir/orphans"
	[ -s "$dir/orphans" ]
	cell payment list --trouble -n 10000 --json |
		jq -r '.payments[] | select(.has_no_order and .state == "succeeded").reference' | sort | diff - "$dir/orphans"
	until_so 180 all_heard
	cell payment reconcile --json | jq -e '.accounts[0] | .corrected == 0 and .recovered == 0'
	grep -q dispute "$server/lost"
	all_accepted
	echo "# $n checkouts, $rounds kills, $(wc -l <"$server/lost") lost webhooks, $(wc -l <"$dir/orphans") charges without an order" >&3
}
