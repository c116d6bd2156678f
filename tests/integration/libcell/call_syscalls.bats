#!/usr/bin/env bats
# The system calls of a call over a ring, when both sides sleep at once. Each side rings the
# other's bell and waits for its own: four in all. Nobody drains a bell or sets a timer. A side
# that finds its frame before it sleeps makes fewer. A run with a single call is subtracted.

CALLS=1000

setup() {
	strace -o /dev/null true || skip "NOTHING IS COUNTED: strace is missing or not permitted"
	! grep -q -e -fsanitize= "$CELL_BUILD/flags" ||
		skip "NOTHING IS COUNTED: a sanitizer makes system calls of its own"
	export CELL_WAKE=sleep
}

# system_calls CALLS [LINK FILTER]: how many all processes make
system_calls() {
	local counts=$BATS_TEST_TMPDIR/counts
	strace -f -e "trace=${3:-all}" -c -U calls,name -o "$counts" call_loop "$1" 1 "${2:-ring}" >/dev/null || return
	cat "$counts" >&2
	awk '$2 == "total" { print $1 }' "$counts"
}

@test "a sleeping call makes at most two system calls on each side" {
	one=$(system_calls 1)
	many=$(system_calls $CALLS)
	[ "$many" -gt "$one" ]
	# Each side also polls for events after 64 frames without a sleep.
	[ $((many - one)) -le $((CALLS * 4 + CALLS / 8)) ]
}

# A slow gateway ends its turn early, so its waits vary. gateway/wakeups.bats counts its sleeps.
@test "a call to another node sends and receives once for each of its six hops" {
	one=$(system_calls 1 tls '!/epoll_p?wait')
	many=$(system_calls $CALLS tls '!/epoll_p?wait')
	[ "$many" -gt "$one" ]
	[ $((many - one)) -le $((CALLS * 12 + CALLS / 4)) ]
}
