#!/usr/bin/env bats
# One receiver of an outbox does not hold back another.

load outbox/bank

setup() {
	compile_setup
	node_start
}

teardown() {
	[ -z "${frozen:-}" ] || kill -CONT "$frozen"
	postgres_stop
	node_stop
}

# receivers_start PLACE: the bank tells the ledger, or the sink
receivers_start() {
	place_is "$1"
	cell_build ledger
	cell_build bank 'ledger = app\nsink = app'
	program_build teller
	cell_build sink
}

tell_sink() { cell call bank Transfer '{"account": 99, "to": "sink"}'; }
sink_runs() { cell call sink Count | jq -r '.runs // 0'; }

# story_of_a_stopped_cell BACKLOG
story_of_a_stopped_cell() {
	cell -q disable ledger
	until_so 30 prints "" node_pids ledger
	teller transfers a "$1" joined
	tell_sink
	until_so 30 prints 1 sink_runs
	is_told() { [[ $(cell outbox list bank) == *"UNAVAILABLE: calling ledger"* ]]; }
	until_so 30 is_told
	cell -q retire bank
	tell_sink
	until_so 30 prints 2 sink_runs
	cell -q enable ledger
	until_so 60 prints "" entries
	[ "$(books)" = "$1 0" ]
}

@test "entries pass those of a stopped cell, which keep their order" {
	receivers_start local
	story_of_a_stopped_cell 1100 # more than a round
}

@test "the same on PostgreSQL" {
	receivers_start postgres
	story_of_a_stopped_cell 100
}

@test "entries pass a call that gets no answer" {
	receivers_start local
	transfer 1
	until_so 30 prints "" entries
	frozen=$(node_pids ledger)
	kill -STOP "$frozen"
	for n in 1 2 3; do
		transfer 1
		tell_sink
		until_so 30 prints "$n" sink_runs
	done
	kill -CONT "$frozen"
	until_so 30 prints "" entries
	[ "$(books)" = "4 0" ]
	[ "$(ledger_runs)" = 4 ]
}

@test "entries wait while their cell fails them all, and one fails only if a later one passes" {
	receivers_start local
	cell call ledger SetMood '{"status": 13}'
	transfer 13
	transfer 13
	tell_sink
	until_so 30 prints 1 sink_runs
	until_so 30 health_says 'INTERNAL: calling ledger'
	[ "$(entries)" = "waiting waiting" ]
	cell call bank Transfer '{"account": 2, "cents": 5}'
	until_so 30 prints "failed failed" entries
	[ "$(books)" = "5 0" ]
	cell call ledger SetMood '{}'
	cell outbox retry bank
	until_so 30 prints "31 0" books
}
