#!/usr/bin/env bats
# Payments after the clock of the whole mesh was ahead: cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/clock"
load till

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>log 3>&- &
	server_pid=$!
	clock_start
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	until_so 60 test -s port
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	cell -q payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell till --no-search
}
teardown() {
	kill "$server_pid"
	node_stop && clock_stop
}

@test "a payment waits no longer for its customer after a clock was ahead" {
	cell payment ledger stripe-key
	clock_set +8h
	charges a 'method: "pm_card_authenticationRequired", wait: "5s"'
	clock_set +0
	[ "$(payment_of a)" = needs_action ]
	until_so 60 prints cancelled payment_of a
}

# is_kept REFERENCE: the cell looks at the payment, and lets it wait
is_kept() {
	charges "$1" "$waits" >/dev/null
	[ "$(payment_of "$1")" = needs_action ]
}

@test "a clock that was behind, and is mended, cancels no payment" {
	waits='method: "pm_card_authenticationRequired", wait: "1h"'
	cell payment ledger stripe-key
	is_kept before
	clock_set -240h
	is_kept before
	clock_set +0
	is_kept before
}

@test "a refund that was killed under a lease of such a clock ends, and is made once" {
	charges a
	touch slow
	clock_set +8h
	refund_later a 1
	until_so 60 grep -q refunds posts
	node_kill payment
	clock_set +0
	until_so 90 prints true payment_of a '.refunded > 0'
	[ "$(grep -c refunds posts)" = 1 ]
}
