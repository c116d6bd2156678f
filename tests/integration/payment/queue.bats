#!/usr/bin/env bats
# The queue of payments: its hold, and the errors of one account. See cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load till

setup() {
	env -C "$BATS_TEST_TMPDIR" python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>"$BATS_TEST_TMPDIR/log" 3>&- &
	server_pid=$!
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	until_so 60 test -s port
}
teardown() {
	kill "$server_pid"
	node_stop
}

# account_new NAME: its key is sk_test_NAME
account_new() {
	cell -q secret set "$1" --cell payment <<<"sk_test_$1"
	cell -q payment stripe "$1" "http://127.0.0.1:$(<port)" --cell till --no-search
}

@test "a held queue takes payments and sends none, also after a restart, until it is released" {
	account_new stripe-key
	charges a
	cell payment hold
	cell health payment
	: >posts
	refund_later a 1
	[ "$(charges b | jq -r .receipt.state)" = STATE_UNKNOWN ]
	until_so 60 health_says 'cell payment release'
	node_kill payment
	until_so 60 health_says 'cell payment release'
	run -4 cell payment refund "$(payment_of a .id)"
	[[ $output == *'the queue is held'* ]]
	[ ! -s posts ]
	cell payment release
	until_so 60 prints refunded payment_of a
	charges b
	until_so 60 cell health payment
}

@test "a hold of format 1 lasts" {
	gunzip <"$CELL_TOP/tests/formats/due-1.gz" >backup
	cell db -q restore backup
	cell call payment GetHold '{}' | jq -e .isHeld
}

@test "an account that hangs delays no other" {
	account_new slow
	account_new stripe-key
	charges good
	for n in {1..8}; do account=slow charges "$n"; done
	echo sk_test_slow >hung
	# Each attempt lasts 20 seconds.
	for n in {1..8}; do account=slow refund_later "$n" 1; done
	refund_later good 2
	until_so 60 grep -qsx 2 refunded
	rm hung
	until_so 60 prints 9 grep -c . refunded
}

@test "an error of the account declines no charge, and fails no refund" {
	account_new stripe-key
	charges a
	echo testmode_charges_only >code
	[ "$(charges b | jq -r .receipt.state)" = STATE_UNKNOWN ]
	echo balance_insufficient >code
	refund_later a 1
	until_so 60 prints true payment_of a '.error | length > 0'
	rm code
	until_so 60 prints 1 payment_of a .refunded
	[ "$(charges b | jq -r .receipt.state)" = STATE_SUCCEEDED ]
}
