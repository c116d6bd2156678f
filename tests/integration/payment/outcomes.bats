#!/usr/bin/env bats
# Refunds that take time or fail, and disputes. See payment-macros(7).

load stub

setup() { stub_start; }
teardown() { stub_stop; }

checks() { cell -q payment check "$(payment_of "$1" .id)" >/dev/null; }
dismisses() { cell -q payment dismiss "$(payment_of "$1" .id)" >/dev/null && until_so 60 cell health payment; }
refunds_of() { receipt_of "$1" '"\(.state) \(.refunded // 0) \(.refundPending // 0) \(.refundFailed // 0)"'; }
dispute_of() { receipt_of "$1" '"\(.state) \(.dispute) \(.chargedBack // 0)"'; }

@test "a pending refund is followed until it has ended" {
	touch pending no-events
	for name in a b; do
		charges $name
		asks Refund $name
	done
	[ "$(refunds_of a)" = 'STATE_REFUNDED 5 5 0' ]
	cell payment list --reference a | grep 'a refund is pending'
	stub_set refunds a 'id=re_a0&status=failed'
	stub_set refunds b 'id=re_a1&status=succeeded'
	[ "$(refunds_of a)" = 'STATE_SUCCEEDED 0 0 5' ]
	[ "$(refunds_of b)" = 'STATE_REFUNDED 5 0 0' ]
	until_so 60 health_says 'a refund has failed'
	run ! asks Refund a
	rm pending
	cell payment refund "$(payment_of a .id)"
	[ "$(refunds_of a)" = 'STATE_REFUNDED 5 0 5' ]
	until_so 60 cell health payment
}

@test "health tells once of a failed refund that the dashboard has made" {
	charges a
	stub_set refunds a 'id=re_own&amount=2&status=failed'
	checks a
	until_so 60 health_says 'a refund has failed'
	dismisses a
	checks a
	[ "$(payment_of a .alert)" = '' ]
}

@test "a dispute has an outcome, and a lost one is not paid" {
	for name in won lost part; do charges $name; done
	stub_set disputes won 'id=du_won&amount=5&status=needs_response'
	checks won
	[ "$(dispute_of won)" = 'STATE_SUCCEEDED DISPUTE_OPEN 0' ]
	until_so 60 health_says 'it is disputed'
	dismisses won
	stub_set disputes won 'id=du_won&status=won'
	checks won
	[ "$(dispute_of won) $(payment_of won .alert)" = 'STATE_SUCCEEDED DISPUTE_WON 0 ' ]

	stub_set disputes lost 'id=du_lost&amount=6&status=lost'
	checks lost
	[ "$(dispute_of lost)" = 'STATE_REFUNDED DISPUTE_LOST 6' ]
	until_so 60 health_says 'its dispute is lost'
	stub_set disputes part 'id=du_part&amount=2&status=lost'
	checks part
	[ "$(dispute_of part)" = 'STATE_SUCCEEDED DISPUTE_LOST 2' ]
	asks Refund lost
	asks Refund part
	[ "$(cat offered)" = 3 ]
}
