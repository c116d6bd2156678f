#!/usr/bin/env bats
# What a refusal of Stripe means, and who reads its text. See cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

load stub

setup() { stub_start sk_live_123; }
teardown() { stub_stop; }

@test "a blocked account declines no card, also if the refusal has no code" {
	touch blocked
	echo '{"type": "invalid_request_error", "message": "Words of Stripe."}' >error
	[ "$(charges a | jq -r .receipt.state)" = STATE_UNKNOWN ]
	until_so 60 health_says 'Stripe has disabled the charges of stripe-key'
	rm blocked
	[ "$(charges b | jq -r .receipt.state)" = STATE_DECLINED ]
	rm error
	until_so 60 prints succeeded payment_of a
}

@test "test mode needs no enabled account, so a refusal there is a decline" {
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	touch blocked
	echo '{"type": "invalid_request_error", "message": "Words of Stripe."}' >error
	[ "$(charges a | jq -r .receipt.state)" = STATE_DECLINED ]
}

@test "only the owner reads Stripe's text" {
	charges paid
	echo '{"type": "card_error", "code": "card_declined", "decline_code": "insufficient_funds",
		"message": "Words of Stripe."}' >error
	[ "$(charges poor | jq -r .receipt.message)" = 'The card has too little money.' ]
	echo '{"type": "invalid_request_error", "code": "resource_missing", "param": "customer",
		"message": "Words of Stripe."}' >error
	[ "$(charges wrong | jq -r .receipt.message)" = 'The payment was declined.' ]
	[ "$(payment_of wrong .message)" = 'Words of Stripe.' ]
	run ! asks Refund paid
	[[ $output == *'Stripe has refused that'* && $output != *Words* ]]
	until_so 60 health_says 'Words of Stripe.'
	echo '{"type": "api_error", "message": "Words of Stripe."}' >error
	run -4 asks Refund paid 'amount: 1, key: "again"'
	[[ $output != *Words* ]]
}

@test "a renewal tells Stripe that the customer is away" {
	local card='method: "pm_card_authenticationRequired"'
	[ "$(charges first "$card, customer: \"cus_a\"" | jq -r .receipt.state)" = STATE_DECLINED ]
	[ "$(charges next "$card, customer: \"cus_a\", off_session: true" | jq -r .receipt.state)" = STATE_SUCCEEDED ]
	(till_build "$dir/project" && cell -q run till.cell)
	till charge own "$card, off_session: true"
	run -2 charges unsaved 'off_session: true'
	cell payment ledger other-key
	account=other-key charges next "$card, customer: \"cus_a\", off_session: true, wait: \"1h\"" |
		jq -e '.receipt.declineCode == "authentication_required"'
}

@test "health tells if Stripe knows none of the cards, until it knows one" {
	echo '{"type": "invalid_request_error", "code": "resource_missing", "param": "payment_method"}' >error
	for name in a b; do charges $name; done
	cell health payment
	charges c
	until_so 20 health_says 'publishable key'
	rm error
	charges d
	until_so 20 cell health payment
}
