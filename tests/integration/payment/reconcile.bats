#!/usr/bin/env bats
# Stripe knows best: its events, `cell payment reconcile`, and restores. See cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

load stub

setup() { stub_start; }
teardown() { stub_stop; }

restores() {
	cell -q down
	wait "$core"
	rm -rf "$CELL_STATEDIR"
	cell -q restore "$@" node.tar
	node_run
}
troubles() { cell payment list --trouble --json | jq -r '.payments[] | select(.has_no_order).reference' | sort | xargs; }
corrected() { cell payment list --corrected --json | jq -r '.payments[].reference' | sort | xargs; }
reconciles() { cell payment reconcile "$@" --json | jq -r '.accounts[] | "\(.compared) \(.corrected) \(.recovered)"'; }

@test "the cell reads the events that it has missed, and needs no webhook" {
	for n in {1..5}; do charges "$n"; done
	for n in {1..4}; do stub_set refunds "$n" "id=re_b$n&amount=$n&status=succeeded"; done
	stub_set disputes 5 'id=du_a&amount=5&status=lost'
	node_kill payment
	for n in {1..4}; do until_so 60 prints "$n" payment_of "$n" .refunded; done
	until_so 60 prints lost payment_of 5 .dispute
}

@test "after a restore, all that is left is not the refund that the backup lacks" {
	charges a
	cell -q backup node.tar
	asks Refund a 'amount: 2, key: "cup"'
	asks Refund a
	stub_set refunds a 'id=re_a0&status=failed'
	asks Refund a
	stub_set refunds a 'id=re_a2&status=failed'
	restores
	until_so 60 prints 4 payment_of a .refund_failed
	until_so 60 asks Refund a
	[ "$(xargs <refunded), $(payment_of a)" = '2 3 2 2, refunded' ]
	[ -z "$(sort keys | uniq -d)" ]
}

@test "reconcile finds changes whose events are gone, and moves no money" {
	touch no-events
	for n in {1..5}; do charges "$n"; done
	charges held 'hold: true'
	stub_set refunds 1 'id=re_b&amount=5&status=succeeded'
	stub_set disputes 2 'id=du_a&amount=5&status=won'
	curl -sSf --noproxy '*' -d '' "http://127.0.0.1:$(<port)/v1/payment_intents/$(payment_of held .provider_id)/cancel"
	: >posts
	[ "$(reconciles)" = '6 3 0' ]
	[ "$(payment_of 1) $(payment_of 2 .dispute) $(payment_of held)" = 'refunded won cancelled' ]
	[ "$(reconciles)" = '6 0 0' ]
	[ "$(corrected)" = '1 2 held' ]
	cell payment dismiss "$(payment_of 2 .id)"
	[ "$(corrected)" = '1 held' ]
	[ ! -s posts ]
	touch down
	run -4 cell payment reconcile
	[[ $output == *503* ]]
	cell payment hold
	run ! cell payment reconcile
	[[ $output == *'cell payment release'* ]]
}

@test "reconcile fails if it cannot read one payment" {
	touch no-events
	charges a
	stub_set refunds a 'id=re_b&amount=5&status=succeeded'
	echo 'payment_intents/' >down
	run -4 cell payment reconcile
	[[ $output == *'cell payment list --trouble'* ]]
	run -4 asks Find a
	rm down
	until_so 60 prints a corrected
	cell payment reconcile
}

@test "reconcile fails for a payment that Stripe lacks, until that is dismissed" {
	for name in a b; do charges $name; done
	payment_of a .provider_id >gone
	run ! cell payment reconcile
	until_so 60 health_says 'Stripe does not have it'
	cell payment dismiss "$(payment_of a .id)"
	cell payment reconcile
	until_so 60 cell health payment
}

@test "the charge of another mesh is not recovered unasked, and no program acts on it" {
	local intents
	intents=http://127.0.0.1:$(<port)/v1/payment_intents
	curl -sSf --noproxy '*' "$intents" -d 'amount=5&currency=eur&payment_method=pm_a&capture_method=manual' \
		-d "metadata[cell_key]=key&metadata[reference]=theirs"
	curl -sSf --noproxy '*' -d '' "$intents/pi_a0/confirm"
	: >posts
	run -0 cell payment reconcile
	[ "$(payment_of theirs)" = null ]
	[[ $output == *'cell payment reconcile --recover'* ]]
	[ "$(reconciles --recover)" = '0 0 1' ]
	for method in Resume Capture Refund; do
		run ! asks $method theirs
		[[ $output == *'has no order'* ]]
	done
	[ ! -s posts ]
}

@test "no program gets the state of a backup" {
	touch no-events
	for name in a b; do charges $name; done
	cell -q backup node.tar
	for name in a b; do asks Refund $name; done
	charges lost
	touch down
	restores
	until_so 60 health_says 'are not compared'
	run -4 asks Find a
	run -4 charges b
	# Only the reconciliation fails now.
	echo 'payment_intents\?' >down
	[ "$(receipt_of a .state)" = STATE_REFUNDED ]
	[ "$(charges b | jq -r .receipt.state)" = STATE_REFUNDED ]
	run -4 asks Find lost
	[ "$(corrected)" = 'a b' ]
}

lease_of_refunds() { cell call payment ListPositions '{}' | jq -er '.accounts[0] | select(.list == "LIST_REFUNDS").nextUs'; }
is_renewed() { [ "$(lease_of_refunds)" -gt "$1" ]; }

# Else two servers would take a long page from each other for ever.
@test "a node renews its lease during a slow page" {
	touch no-events slow
	for n in {1..3}; do
		charges "$n"
		stub_set refunds "$n" "id=re_b$n&amount=1&status=succeeded"
	done
	cell call payment Reconcile '{}'
	until_so 60 lease_of_refunds
	until_so 20 is_renewed "$(lease_of_refunds)"
}

@test "health fails after a restore until all is compared, and lists the charges without an order" {
	touch no-events
	charges a
	charges part
	cell -q backup node.tar
	asks Refund a
	asks Refund part 'amount: 3, key: "cup"'
	for name in repeated reused unwanted; do charges $name; done
	charges waiting 'method: "pm_card_authenticationRequired", wait: "1h"'
	touch down
	: >posts
	restores
	until_so 60 health_says 'the restored payments of stripe-key are not compared'
	node_kill payment
	until_so 60 health_says 'the restored payments of stripe-key are not compared'
	rm down
	until_so 90 health_says 'has no order'
	[ "$(payment_of a) $(payment_of part .refunded) $(payment_of waiting)" = 'refunded 3 needs_action' ]
	[ "$(troubles)" = 'repeated reused unwanted' ]

	asks Refund part 'amount: 3, key: "cup"'
	[ "$(charges repeated | jq -r .receipt.state)" = STATE_SUCCEEDED ]
	[ ! -s posts ]
	# Another order has got the same number.
	[ "$(charges reused 'amount: 7' | jq -r .receipt.captured)" = 7 ]
	[ "$(troubles)" = 'reused unwanted' ]
	cell payment list --trouble --json | jq -r '.payments[].id' | xargs -n 1 cell payment refund
	[ "$(xargs <refunded)" = '5 3 5 5' ]
	until_so 60 cell health payment
	[ "$(reconciles)" = '7 0 0' ]
}

@test "a listener gets each event once without webhooks, also those from while it was stopped" {
	till_build "$dir/project"
	charges a
	cell -q run till.cell
	until_so 60 prints succeeded:a:5 heard
	cell -q disable till
	until_so 60 prints '' node_pids till
	for name in b c d e; do charges $name; done
	cell -q enable till
	cell -q run till.cell
	until_so 60 prints 'succeeded:a:5 succeeded:b:5 succeeded:c:5 succeeded:d:5 succeeded:e:5' heard
}

# other_mesh_charges REFERENCE: as a mesh with the same key does
other_mesh_charges() {
	local api=(curl -sSf --noproxy '*') id
	id=$("${api[@]}" -H "Idempotency-Key: $1" "http://127.0.0.1:$(<port)/v1/payment_intents" \
		-d "amount=5&currency=eur&capture_method=automatic&payment_method=pm_card_visa&metadata[cell_key]=$1&metadata[reference]=$1" | jq -r .id)
	"${api[@]}" -d '' "http://127.0.0.1:$(<port)/v1/payment_intents/$id/confirm"
}

@test "health of a restored node fails when its original goes on charging" {
	charges a
	cell -q backup node.tar
	charges lost
	restores
	until_so 60 health_says 'has no order'
	cell payment dismiss "$(payment_of lost .id)"
	charges own
	node_kill payment
	until_so 60 has_read
	reconciles
	until_so 60 cell health payment
	other_mesh_charges theirs
	node_kill payment
	until_so 60 health_says 'another mesh charges with stripe-key'
	cell payment dismiss stripe-key
	until_so 60 cell health payment
}

@test "a released copy with the original's key changes nothing at Stripe" {
	charges held 'hold: true'
	cell -q backup node.tar
	restores --copy --with-secrets
	: >posts
	cell restore --release all
	run asks Capture held
	[ "$(charges new | jq -r .receipt.state)" = STATE_UNKNOWN ]
	until_so 60 health_says 'another account; to let it charge with this one, run: cell payment dismiss stripe-key'
	[ ! -s posts ]
	cell payment dismiss stripe-key
	until_so 60 prints succeeded payment_of new
}

@test "a restored node charges nothing before it knows the lost payments" {
	cell -q backup node.tar
	charges lost
	echo 'payment_intents\?' >down
	restores
	: >posts
	[ "$(charges lost | jq -r .receipt.state)" = STATE_UNKNOWN ]
	rm down
	until_so 90 prints succeeded payment_of lost
	[ ! -s posts ]
}

@test "a restored node charges nothing after its original has" {
	touch no-events
	charges a
	cell -q backup node.tar
	restores
	until_so 60 reconciles
	[ "$(charges own | jq -r .receipt.state)" = STATE_SUCCEEDED ]
	other_mesh_charges renewal
	: >posts
	[ "$(charges renewal | jq -r .receipt.state)" = STATE_UNKNOWN ]
	until_so 60 health_says 'another mesh charges with stripe-key'
	[ ! -s posts ]
	cell payment dismiss stripe-key
	until_so 60 prints succeeded payment_of renewal
}
