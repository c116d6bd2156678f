#!/usr/bin/env bats
# The test ledger: payment-macros(7), cell-payment(1). tests/real/payment.bats has Stripe's API.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load till

setup() {
	node_start 'test = yes'
	till_build "$dir/project"
	cell -q run till.cell
}
teardown() { node_stop; }

@test "a reference is charged once, a card can be declined, and a card's number is refused" {
	[ "$(cell payment list --json | jq '.payments | length')" = 0 ]
	[ "$(till charge a | jq -c '[.provider, .isTest]')" = '["test ledger",true]' ]
	node_kill payment
	till charge a
	run ! till charge a 'amount: 5'
	[[ $output == *'a new charge needs a new reference'* ]]
	run ! till charge b 'method: "pm_card_visa_chargeDeclined"'
	[[ $output == *'The test card was declined.'* ]]
	run -2 till charge c 'method: "4242424242424242"'
	[[ $output != *4242* ]]
	run ! till charge_atomic d
	[[ $output == *'charge outside of db::atomic'* ]]
	till charge_other a 'amount: 7'
	[ "$(cell payment --json | jq -r '.payments[] | .account, .state' | xargs)" = \
		'other-key succeeded stripe-key declined stripe-key succeeded' ]
	cell payment list --state declined | grep generic_decline
	until_so 60 prints 'succeeded:a:1000 succeeded:a:7' heard

	cell call payment Charge '{"account": "stripe-key", "request": {"reference": "e",
		"amount": 5, "currency": "eru", "method": "pm_card_visa"}}'
	[ "$(payment_of e .decline_code)" = invalid_currency ]

	run ! cell payment stripe stripe-key http://127.0.0.1:1 --cell till
	[[ $output == *"a test's node has only the test ledger"* ]]
	cell health payment
}

@test "a hold is captured, and a refund commits with its transaction" {
	till charge a 'hold: true'
	[ "$(payment_of a)" = authorized ]
	till capture a 'amount: 800'
	run -3 till refund_atomic a 'fails: true'
	till refund_atomic a 'amount: 300, key: "cup"'
	until_so 60 prints 300 payment_of a .refunded
	till refund a 'amount: 300, key: "cup"'
	run ! till refund_atomic a 'amount: 501, key: "pot"'
	[[ $output == *'has 500 left'* ]]
	until_so 60 prints 'refunded:a:300 succeeded:a:800' heard
	[ "$(cell payment refund "$(payment_of a .id)" --json | jq .refunded)" = 800 ]
	run -3 till refund nothing
}

@test "a workflow waits for the customer across a restart, and its undo pays back" {
	local asks='method: "pm_card_authenticationRequired"'
	till order sold-out 'fails: true'
	till order late "$asks, wait: \"1s\""
	for name in yes no gone; do
		till order $name "$asks, wait: \"1h\""
		until_so 60 prints needs_action payment_of $name
	done
	until_so 60 prints failed run_of late
	node_kill till
	cell payment approve "$(payment_of yes .id)"
	cell payment decline "$(payment_of no .id)"
	cell jobs cancel till/checkout gone
	until_so 60 prints 'done' run_of yes
	until_so 60 prints failed run_of no
	until_so 60 prints cancelled payment_of gone
	until_so 60 prints refunded payment_of sold-out
	[ "$(payment_of late)" = cancelled ]
}
