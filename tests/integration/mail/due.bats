#!/usr/bin/env bats
# The suite of due work, on mail. An item is a mail to user-ID.
# shellcheck disable=SC2034,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"
load smtp

due_cell=mail
due_effects_max=2
due_down_says='mail is stuck'
due_bad_says='mail has failed'
due_kept='smtp smtp_pid smtp_url'

due_set_up() {
	BATS_TEST_TMPDIR=$PWD smtp_start
	smtp_use
	due_on_each cell -q run mail
}
due_tear_down() { smtp_stop; }

due_destination() { echo "$1" >"$smtp/mode.new" && mv "$smtp/mode.new" "$smtp/mode"; }
due_add() { mail_to "user-$1@example.org"; }
due_add_bad() { mail_to "spam-$1@example.org"; }
due_dismiss() { cell mail drop --state failed; }
due_attempts() { grep -c -- "-$1@" "$smtp/offered" || true; }
due_effects() { grep -c -- "-$1@" "$smtp/mails" || true; }
due_holder() { grep -q -- "-$1@" "$smtp/ids" && due_node_calling "${smtp_url##*:}"; }
due_is_idle() { cell mail list --json | jq -e 'all(.mails[]; .state == "sent" or .state == "failed")' >/dev/null; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
