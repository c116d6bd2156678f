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

@test "all that is left is what Stripe has now, and a repeat sends nothing" {
	touch no-events
	for name in part dashboard refused; do charges $name; done
	asks Refund part 'amount: 2, key: "cup"'
	asks Refund part
	asks Refund part
	stub_set refunds part 'id=re_a0&status=failed'
	asks Refund part
	asks Refund part
	[ "$(xargs <refunded)" = '2 3 2' ]
	stub_set refunds part 'id=re_a2&status=failed'
	asks Refund part
	[ "$(xargs <refunded), $(refunds_of part)" = '2 3 2 2, STATE_REFUNDED 5 0 4' ]

	rm refunded
	stub_set refunds dashboard 'id=re_own&amount=5&status=pending'
	asks Refund dashboard
	stub_set refunds dashboard 'id=re_own&status=failed'
	asks Refund dashboard 'when: "WHEN_NEVER"'
	asks Refund dashboard 'when: "WHEN_LATER"'
	until_so 60 prints 5 cat refunded

	echo charge_disputed >code
	run ! asks Refund refused
	run ! asks Refund refused
	rm code
	asks Refund refused
	asks Refund refused
	[ "$(xargs <refunded)" = '5 5' ]
	# Stripe would repeat its answer for a key.
	[ -z "$(sort keys | uniq -d)" ]
	until_so 60 cell health payment
}

@test "each dispute that needs an answer is reported, until it is dismissed or has ended" {
	becomes() { stub_set disputes a "id=$1&amount=2&status=$2" && checks a; }
	alert() { payment_of a .alert; }
	touch no-events
	charges a
	becomes du_a warning_needs_response
	dismisses a
	becomes du_a warning_under_review
	[ -z "$(alert)" ]
	becomes du_a needs_response
	until_so 60 health_says 'it is disputed'
	dismisses a
	becomes du_b needs_response
	until_so 60 health_says 'it is disputed'

	echo charge_disputed >code
	run ! asks Refund a
	run ! cell payment refund "$(payment_of a .id)"
	until_so 60 health_says 'a refund has failed'
	health_says 'it is disputed'
	cell payment dismiss "$(payment_of a .id)"
	[[ $(alert) == 'it is disputed'* ]]
	becomes du_a lost
	[[ $(alert) == *lost*'your answer' ]]
	becomes du_b warning_closed
	[[ $(alert) == 'its dispute is lost'* ]]
	becomes du_a won
	until_so 60 cell health payment
}

@test "a note ends when its cause has" {
	touch no-events
	for name in refunded found; do charges $name; done
	charges held 'hold: true'
	echo refused >code
	run ! asks Refund refunded
	run ! asks Capture held
	rm code
	payment_of found .provider_id >gone
	run ! cell payment reconcile
	rm gone
	[ "$(cell payment list --trouble --json | jq '.payments | length')" = 3 ]
	stub_set refunds refunded 'id=re_own&amount=5&status=succeeded'
	asks Capture held
	cell payment reconcile
	[ "$(cell payment list --trouble --json | jq '.payments | length')" = 0 ]
}
