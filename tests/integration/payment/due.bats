#!/usr/bin/env bats
# The suite of due work, on payment. An item is a refund. Its ID is its amount, and its reference.
# shellcheck disable=SC2034,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"
load till

due_cell=payment
due_effects_max=2 # the stub ignores idempotency keys
due_down_says='a payment has an unknown outcome'
due_bad_says='cell payment dismiss'
due_kept='server_pid'

is_charged() { charges "$1" 'amount: 100' | grep -q STATE_SUCCEEDED; }

due_set_up() {
	local id
	python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>log 3>&- &
	server_pid=$!
	touch offered refunded
	until_so 60 test -s port
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	due_until cell payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell till --no-search
	due_on_each due_until cell payment allow
	for id in {11..14} {21..23} {31..33} {41..45} {51..54}; do
		due_until is_charged "$id"
	done
}
due_tear_down() { kill "$server_pid"; }

due_destination() { echo "$1" >mode.new && mv mode.new mode; }
due_add() { due_until refund_later "$1" "$1" >/dev/null; }
due_add_bad() { due_add "$1"; }
due_dismiss() { cell payment dismiss "$(payment_of "$1" .id)"; }
due_attempts() { grep -cx "$1" offered || true; }
due_effects() { grep -cx "$1" refunded || true; }
due_holder() { grep -qx "$1" offered && due_node_calling "$(<port)"; }
due_is_idle() { cell payment list --json | jq -e 'all(.payments[].refunds[]; .progress != "waiting")' >/dev/null; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
