#!/usr/bin/env bats
# How many instructions a ticket and its guard add to a call, among 128 in flight.
# Measured (gcc 12, x86-64): 360 in the client, and 320 in the server.
# instructions.bats says why they are counted.

CALLS=2560

load "$CELL_TOP/tests/lib/counted"

# count CALLS KIND: prints the instructions of client and server
count() {
	local out=$BATS_TEST_TMPDIR client server
	CELL_WAKE='sleep' valgrind --tool=callgrind --callgrind-out-file="$out/%p" \
		guard_loop "$1" 128 "$2" >"$out/pids" 2>"$out/log"
	read -r client server _ <"$out/pids"
	sed -n 's/^totals: //p' "$out/$client" "$out/$server" | xargs
}

@test "a guarded call adds no more instructions than it did" {
	skip_unless_countable
	read -ra plain_few < <(count 128 plain)
	read -ra plain < <(count $((CALLS + 128)) plain)
	read -ra guarded_few < <(count 128 guarded)
	read -ra guarded < <(count $((CALLS + 128)) guarded)
	for side in 0 1; do
		more=$(((guarded[side] - guarded_few[side] - plain[side] + plain_few[side]) / CALLS))
		echo "side $side: $more more"
		[ "$more" -gt 50 ]
		[ "$more" -le 340 ]
	done
}
