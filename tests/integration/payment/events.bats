#!/usr/bin/env bats
# Stripe's events as time passes. See cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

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

@test "health tells of a listener that was stopped for longer than Stripe keeps events" {
	till_build "$dir/project"
	charges a
	cell -q run till.cell
	until_so 60 prints succeeded:a:5 heard
	cell -q disable till
	until_so 60 prints '' node_pids till
	passes $((31 * 24))
	cell -q enable till
	cell -q run till.cell
	until_so 30 health_says 'cell payment dismiss till'
	cell payment dismiss till
	until_so 60 cell health payment
	run ! cell payment dismiss till
}
