#!/usr/bin/env bats
# Mail when the clock of the whole mesh jumps: cell-mail(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/clock"
load smtp

setup() {
	clock_start 5
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	smtp_start
	smtp_use
}
teardown() {
	smtp_stop
	node_stop && clock_stop
}

is_deferred() { cell mail list --json --to "$1" | jq -e '.mails[0].error | length > 0'; }
is_offered() { [ "$(grep -c "$1" "$smtp/offered")" -ge "$2" ]; }

# The server holds the first mail. Its lease is from the right clock, until the next renewal.
@test "a mail that rightly waits does not hide one from a clock that was ahead" {
	mail_to slow@example.org
	until_so 60 has_lines "$smtp/ids" 1
	clock_set +8h
	mail_to quoted@example.org
	until_so 60 is_deferred quoted@example.org
	clock_set +0
	offers=$(grep -c quoted "$smtp/offered")
	until_so 30 is_offered quoted $((offers + 2))
	mail_is slow@example.org waiting
	[ "$(wc -l <"$smtp/ids")" = 1 ]
}

@test "an attempt that was killed while the clock was ahead is repeated" {
	clock_set +8h
	mail_to slow@example.org
	until_so 60 has_lines "$smtp/ids" 1
	node_kill mail
	clock_set +0
	touch "$smtp/open"
	until_so 60 mail_is slow@example.org sent
}

@test "health tells of a mail that waits too long for its turn" {
	mail_to slow@example.org
	mail_to slow@example.org
	until_so 60 has_lines "$smtp/ids" 1
	cell health mail
	clock_set +1h
	until_so 60 mail_health_says 'has waited for its turn'
	touch "$smtp/open"
	until_so 60 cell health mail
}

@test "a failed mail stays in view when the others expire" {
	mail_to spam@example.org
	until_so 60 mail_is spam@example.org failed
	mail_to unknown@example.org
	until_so 60 mail_is unknown@example.org refused
	clock_set +192h
	until_so 60 mail_is unknown@example.org null
	mail_is spam@example.org failed
	until_so 60 mail_health_says 'mail has failed'
}
