#!/usr/bin/env bats
# Two versions of a program share an outbox. Only the newer one, on node 1, may call the sink.
# shellcheck disable=SC2154 # replicas_start sets $dir

load outbox/bank
load "$CELL_TOP/tests/lib/replicas"

setup() { replicas_start 3 3; }
teardown() { replicas_stop; }

tell_sink() { cell call bank Transfer '{"account": 99, "to": "sink"}'; }
runs() { cell call "$1" Count | jq -r '.runs // 0'; }
is_denied() { [[ $(cell -q outbox list bank) == *waiting*PERMISSION_DENIED* ]]; }

newer_start() {
	place_is raft
	cell_build ledger
	cell_build sink
	cell_build bank 'ledger = app\nsink = app'
}

# older_start LINE: its manifest has that line for the sink
older_start() {
	cp -r "$dir/bank" "$dir/older"
	sed -i "s/^sink =.*/$1/" "$dir/older/bank.cell"
	for program in ledger sink older; do cell -q run "$dir/$program"; done
}

newer_leaves_entries() {
	pause_begin
	tell_sink
	tell_sink
	cell -q disable bank
	until_so 30 prints "" node_pids bank
	pause_end
}

# older_finds_entries LINE
older_finds_entries() {
	mesh_on 1 newer_start
	mesh_on 2 older_start "$1"
	mesh_on 1 newer_leaves_entries
	mesh_on 2 transfer 5
	until_so 30 prints "5 0" mesh_on 2 books
	until_so 30 mesh_on 2 is_denied
}

@test "an instance without the grant leaves the entries to one that has it" {
	older_finds_entries ''
	mesh_on 1 cell -q enable bank
	mesh_on 1 tell_sink
	until_so 30 prints "" mesh_on 1 entries
	[ "$(mesh_on 1 runs sink) $(mesh_on 1 runs ledger) $(mesh_on 2 runs ledger)" = "3 0 1" ]
}

@test "after a rollback the entries fail, and a retry with the grant sends them" {
	older_finds_entries 'sink = ops'
	until_so 60 mesh_on 2 health_says '2 entries of an outbox failed'
	sed -i 's/^sink =.*/sink = app/' "$dir/older/bank.cell"
	mesh_on 2 cell -q run "$dir/older"
	mesh_on 2 cell outbox retry bank
	until_so 30 prints "" mesh_on 2 entries
	[ "$(mesh_on 2 runs sink)" = 2 ]
}
