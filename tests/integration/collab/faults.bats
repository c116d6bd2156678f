#!/usr/bin/env bats
# The limits of documents, and failures of yrs: cell-collab(8).
# second tier: takes long
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/resilience/cells"
load clients

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	[ -z "${attendee:-}" ] || kill -CONT "$attendee" 2>/dev/null || true
	node_stop
}

# large CLIENT BYTES: import a value of that size, which replaces that of a lower client
large() {
	{ unhex <<<"0101$(number "$1")002301016D01${KEY:-6B}$(number "$2")" && head -c $(($2 + 1)) /dev/zero; } |
		cell collab import talks/deck/a -
}

@test "an update on which yrs hangs is refused, and is not tried again" {
	# Each block of the second client is compared with all those of the first.
	blocks=$(yes 040101740178 | head -n 60000 | tr -d '\n')
	put a "01$(number 60000)0100${blocks}00"
	slow=$(update "01$(number 60000)0200${blocks}00")
	attend ada a
	visit a "$slow" 2>said 3>&- &
	put b "$(typed 1 0 other)"
	wait $! && false
	grep 'too much time' said
	run ! visit a "$slow"
	[ "$(text_of a)" = "$(letters 60000)" ]
	[ "$(figure crashes_total)" = 2 ]
	[ ! -s ada.end ]
	grep -r 'refused.*talks/deck/a' "$CELL_RUNDIR/log"
}

@test "a killed worker costs nothing, and an idle document is released" {
	put a "$(typed 1 0 a)"
	# shellcheck disable=SC2046 # process ids
	kill -ABRT $(pgrep -P "$(node_pids collab)")
	visit a "$(update "$(typed 1 1 b)")"
	[ "$(figure crashes_total)" = 1 ]
	visit unwritten "$ALL"
	until_so 90 prints '' listed a owner
	until_so 60 prints 1 cell db count collab/cell_collab_heads
	[ "$(figure loaded)" = 0 ]
	[ "$(text_of a)" = ab ]
}

@test "a document stays within its size, and a client that does not read is dropped" {
	attend ada a
	kill -STOP "$attendee"
	for client in 1 2 3 4; do large $client 5000000; done
	[ "$(figure slow_clients_total)" = 1 ]
	kill -CONT "$attendee"
	until_so 60 grep 'UNAVAILABLE.*too slowly' ada.end
	KEY=6C run ! large 5 5000000
	[[ $output == *'limit 8388608'* ]]
	[ "$(cell collab export talks/deck/a - | wc -c)" -lt 5001000 ]
}

@test "the health tells of a damaged document, and of tables that are away" {
	put a "$(typed 1 0 a)"
	put a "$(typed 1 1 b)"
	cell retire collab
	cell db delete collab/cell_collab_records talks/deck/a 0
	run ! cell collab show talks/deck/a
	run ! cell health --json
	[[ $output == *'talks/deck/a is damaged'* ]]
	put b "$(typed 1 0 a)"
	cell collab remove talks/deck/a
	cell health

	attend ada b
	cell disable celldb
	run ! put b "$(typed 1 1 X)"
	run ! heard ada 0158
	run ! cell health --json
	[[ $output == *'cannot '*' documents'* ]]
	cell enable celldb
	put b "$(typed 1 1 b)"
	[ "$(text_of b)" = ab ]
	cell health
}
