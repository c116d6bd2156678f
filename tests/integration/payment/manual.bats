#!/usr/bin/env bats
# The example of payment-macros(7), stored payments, and tests of programs.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/node"
load till

teardown() { node_stop; }

@test "the example of the manual runs as typed" {
	skip_if_sanitized
	node_folder payment
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow payment-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}

@test "a payment of format 1 is not charged again" {
	local charge='{"account": "stripe-key",
		"request": {"reference": "a", "amount": 1000, "currency": "eur", "method": "pm_card_visa"}}'
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	[ "$(cell payment accounts --json | jq -r '.accounts[].name')" = stripe-key ]
	[ "$(cell call payment Charge "$charge" | jq -r .receipt.refunded)" = 300 ]
}

b_has() { cell call payment List '{"reference": "b"}' | jq -e ".payments[] | $1"; }

@test "a payment of format 2 keeps its step, its run and its lease" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-2.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	[[ $(cell call payment List '{"reference": "a"}' | jq -r '.payments[] | .state, .step' | xargs) == 'STATE_SUCCEEDED '*-1 ]]
	[[ $(cell call payment List '{"reference": "b"}' | jq -r '.payments[].step') == 'till/bill '*' b' ]]
	# The lease has ended long ago, so this node takes the payment over, maybe at once.
	b_has '(.version | tonumber) > 5 or (.leaseNode > "" and .leaseEndUs > "0")'
	until_so 30 b_has '.leaseNode == null and .attempts > 0'
}

@test "a payment of format 3 gets its first start back" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-3-future.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	until_so 30 prints 1691055348104885 first_start
}
first_start() { cell call payment List '{}' | jq -r '.payments[].createdUs'; }

@test "payments of format 3 keep their outcomes, and their account its position" {
	local outcome='.payments[] | [.reference, .refund_pending, .dispute, .charged_back, .has_no_order] | join(" ")'
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-3.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	diff <(cell payment list --json | jq -r "$outcome" | sort) - <<-E
		a 2 none 0 false
		b 0 lost 5 false
		c 0 none 0 true
	E
	# The node lacks the key, so nothing reaches the account's URL.
	cell payment release
	until_so 60 health_says 'not compared with Stripe yet: no key'
	cell call payment ListPositions '{}' | jq -e '.accounts[0] | .isRestored and .fromS > "1"'
}

@test "payments of format 3 keep what a reconciliation has found" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-3-compared.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	[ "$(cell payment list --corrected --json | jq -r '.payments[].reference')" = a ]
	b_has .isMissing
	cell call payment List '{"reference": "c"}' | jq -e '.payments[].isDoubted'
	cell payment dismiss till
}

@test "a payment of format 4 keeps its covered dispute, and its second refund" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/money-payment-4.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	cell call payment List '{}' | jq -e '.payments[] | .openDisputes[0].id == "du_a" and .refunds[1].key == "\t2"'
	cell payment dismiss "$(payment_of a .id)"
	[[ $(payment_of a .alert) == 'it is disputed'* ]]
}

# shellcheck disable=SC2086 # lists of words
@test "a test runs a checkout and its listener, with its own clock" {
	compile_setup
	node_start 'test = yes'
	project_enter "$dir/project" till
	cp "$BATS_TEST_DIRNAME"/{till,tested}.c .
	cellc --start $flags -o tested tested.c $libs
	./tested
}

# shellcheck disable=SC2086 # lists of words
@test "a listener needs a service without a guard, and all nodes share its runs" {
	compile_setup
	node_start
	project_enter "$dir/project" desk
	cat >desk.c <<-'C'
		#include <cell/cell.h>
		#include <cell/payment.h>
		[[cell::service("desk"), auth::protected]];
		[[payment::on("succeeded")]] static int paid(struct cell_call *call, const struct payment_event *event)
		{
			return cell_refuse(call, CELL_NOT_FOUND, "%s", event->reference);
		}
	C
	printf '%s\n' '[cell]' 'exec = desk' '[uses]' 'celldb = app macro' 'jobs = app' 'payment = app' >desk.cell
	cellc --start $flags -o desk desk.c $main $libs
	run ! cell run desk.cell
	[[ $output == *"would also cover Stripe's webhooks"* ]]
	sed -i 's/, auth::protected//' desk.c
	cellc --start $flags -o desk desk.c $main $libs
	cell run desk.cell
	[ "$(cell db tables desk --json | jq -r '[.[].mode] | unique[]')" = raft ]
}

@test "format 5 keeps the sum of failed refunds, and the time of a restore" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/payment-5.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	cell call payment List '{}' | jq -e '.payments[].refundOwed == "3"'
	cell call payment ListPositions '{}' | jq -e '.accounts[0].restoredS'
}
