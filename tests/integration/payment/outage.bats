#!/usr/bin/env bats
# Charges whose callers leave while Stripe is away, and a webhook secret that breaks.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load till

setup() {
	server=$BATS_TEST_TMPDIR
	env -C "$server" python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>"$server/log" 3>&- &
	server_pid=$!
	node_start
	till_build "$dir/project"
	cell -q run till.cell
	cd "$server" || return
	until_so 60 test -s port
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	cell -q secret set stripe-hook --cell payment <<<whsec_story
	cell -q payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell till --no-search \
		--webhook-secret stripe-hook
}
teardown() {
	kill "$server_pid"
	node_stop
}

cancel_in_outage() {
	till order a
	until_so 60 health_says 'unknown outcome'
	cell jobs cancel till/checkout a
	until_so 60 prints cancelled run_of a
	rm down
}

bill() {
	cell jobs run till/bill --id "$1" "{\"reference\": \"$1\"}"
	until_so 60 prints true payment_of "$1" '.error | length > 0'
}

run_has() { cell jobs show "till/$1" "$2" --json | jq -e "(.run // .) | $3"; }

# capture_fails JOB REFERENCE
capture_fails() {
	cell jobs run "till/$1" --id "$2" "{\"reference\": \"$2\"}"
	until_so 60 run_has "$1" "$2" '.error | length > 0'
}

# captures_cancel JOB
captures_cancel() {
	till charge lost 'hold: true'
	till charge unsent 'hold: true'
	touch then-down
	for name in lost unsent; do
		capture_fails "$1" $name
		cell jobs cancel "till/$1" $name
		until_so 60 run_has "$1" $name '.state == "cancelled"'
	done
	rm down
	until_so 60 cell health payment
	until_so 30 prints refunded payment_of lost
	until_so 30 prints cancelled payment_of unsent
	[ "$(grep -c capture posts)" = 1 ]
}

# webhook EVENT SECRET
webhook() {
	local now=$EPOCHSECONDS body mac
	body='{"id": "'$1'", "type": "payment_intent.succeeded", "data": {"object": {"id": "pi_a0"}}}'
	mac=$(printf %s "$now.$body" | openssl dgst -sha256 -hmac "$2" -r)
	jq -n --arg body "$body" --arg signature "t=$now,v1=${mac%% *}" \
		'{account: "stripe-key", $signature, body: $body | @base64}' | cell call till PaymentWebhook -
}
is_reported() { ! webhook "$@" && health_says 'cell secret set stripe-hook'; }

@test "a read makes no charge, and ends no alarm" {
	echo confirm >down
	run -4 till charge a
	# The cell's own attempts come after 1, 2, 4 s and so on.
	: >posts
	for _ in {1..8}; do
		till find a
		cell payment check "$(payment_of a .id)" || true
	done
	[ "$(wc -l <posts)" -lt 8 ]
	rm down
	until_so 90 health_says 'after its caller had left'
	till find a
	[ "$(payment_of a .is_unclaimed)" = true ]
	till await a
	until_so 60 cell health payment
}

@test "a cancelled run stops its pending charge, and so does one without retries" {
	touch down
	run ! cell jobs run till/hasty --id b --wait '{"reference": "b"}'
	cancel_in_outage
	until_so 90 prints cancelled payment_of a
	until_so 90 prints cancelled payment_of b
	run ! grep confirm posts
	until_so 60 cell health payment
}

@test "a cancelled run pays back a charge whose reply was lost" {
	touch then-down
	cancel_in_outage
	until_so 90 prints refunded payment_of a
	until_so 60 cell health payment
}

@test "a cancelled task takes its charge back, and another task keeps its own" {
	touch then-down
	bill 'lost reply'
	bill unsent
	bill wanted
	cell jobs cancel till/bill 'lost reply'
	cell jobs cancel till/bill unsent
	rm down
	until_so 90 prints refunded payment_of 'lost reply'
	until_so 90 prints cancelled payment_of unsent
	until_so 90 prints 0 payment_of wanted '.error | length'
	till charge wanted
}

@test "a cancelled workflow stops its capture, or pays it back" { captures_cancel ship; }

@test "a cancelled task stops its capture, or pays it back" { captures_cancel collect; }

@test "health reports a capture that its run has left, and a handler's capture outlasts a cancel" {
	till charge left 'hold: true'
	till charge shared 'hold: true'
	touch down
	run -4 till capture shared
	capture_fails collect shared
	cell jobs cancel till/collect shared
	capture_fails collect left
	rm down
	until_so 90 prints succeeded payment_of shared
	until_so 90 prints succeeded payment_of left
	[ "$(payment_of left .is_unclaimed)" = true ]
	cell jobs retry till/collect left
	until_so 60 cell health payment
}

@test "a grant does not bring back one that has ended meanwhile" {
	local pid
	touch hold
	cell payment grant stripe-key second >granted --json 3>&- &
	pid=$!
	until_so 60 test -e held -o -s granted
	cell payment ledger stripe-key
	rm -f hold held
	wait $pid
	[[ $(cell payment accounts) != *till* ]]
	run ! cell payment grant stripe-key till
	cell payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell first --no-search
	printf '%s\n' a b c d | xargs -P 4 -n 1 cell payment grant stripe-key
	[ "$(cell payment accounts --json | jq -r '.accounts[0].cells | sort | join(" ")')" = 'a b c d first' ]
}

@test "health tells of a broken webhook secret soon after a good webhook" {
	till charge a
	webhook evt_good whsec_story
	run -2 webhook evt_forged whsec_other
	till charge b
	cell health payment
	until_so 30 is_reported evt_pending whsec_other
}
