#!/usr/bin/env bats
# Stripe's events as time passes. See cell-payment(8).

load "$CELL_TOP/tests/lib/clock"
load stub

setup() {
	clock_start
	stub_start
}
teardown() { stub_stop && clock_stop; }

# passes HOURS: the next look of the cell sees that time
passes() {
	clock_set "+$1h"
	cell payment release
}

@test "events are read again and again, and health tells if that fails" {
	charges a
	stub_set refunds a 'id=re_b&amount=2&status=succeeded'
	echo events >down
	passes 1
	until_so 60 health_says "Stripe's events of stripe-key cannot be read"
	rm down
	until_so 60 prints 2 payment_of a .refunded
	until_so 60 cell health payment
}

@test "all payments are compared once their events may be gone" {
	touch no-events
	charges a
	stub_set refunds a 'id=re_b&amount=2&status=succeeded'
	passes $((31 * 24))
	until_so 60 prints 2 payment_of a .refunded
}
