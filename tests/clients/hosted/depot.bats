#!/usr/bin/env bats
# cell-hosted(7): the helpers of each language see the same.

load "$CELL_TOP/tests/clients/hosted/depot"

setup() {
	node_start
	consensus_start_alone
}

teardown() { node_stop; }

has_tables() {
	[ "$(cell db count crate)" = 0 ]
	plays_rows
	play errors | sed 's/with id [0-9]*/with id N/' | diff - <(
		cat <<-'END'
			3
			1
			6 crate with id N: another crate has label one cell.table.v1.Violation
			5 no shelf with name x
			3 crate.id: expected a uint64
			3 crate: 2 values for the key (id)
			3 crate has no index 'nope'
			3 no such column: result.total
		END
	)
	plays transactions '0 5 undone' '10 5 undone' 41 'aa ab b t 11 41' \
		'9 the transaction or lock has ended' '9 shelf: load >= 0 does not hold: load is -1'
	# Each run refuses on torn reads, until the time is over.
	run cell call --timeout 1s depot play '{"text": "torn"}'
	[[ $output =~ \"(10|4)\ |DEADLINE_EXCEEDED ]]
	[ "$(cell call depot check '{"name": "a"}' | jq -r .text)" = '3 name: 0 bytes, at least 1 google.rpc.BadRequest' ]
}

# mistakes.bats has Python and Go.
guards_streams() {
	never_repeats_a_stream
	run ! cell call depot greet_many '{}'
	[[ $output == *'ABORTED: '*'it used a stream'* ]]
	cell -q db delete shelf race
	cell -q db delete shelf win
	[ -z "$(shelves)" ]
}

has_locks() {
	local leader
	run -1 cell call depot play '{"text": "crash"}'
	[[ $output == *INTERNAL* ]]
	plays locks 'ok 6 ok' 8 8 '9 no lock is held here'
	[ "$(shelves)" = 'aa ab b n t' ]
	plays lead ok
	leader=$(instances)
	cell -q run --new depot
	run -0 cell call -i "$(instances | grep -vx "$leader")" depot play '{"text": "lead"}'
	[[ $output == *'9 not the leader'* ]]
	cell -q retire depot -i "$leader"
	until_so 30 plays lead ok
}

sends() {
	plays send '5 undone' 9
	until_so 60 prints 'aa ab b built-atomic built-plain heard-atomic heard-plain n t' shelves
	cell jobs list depot/build | grep '^late  *waiting'
	run ! cell jobs run --wait depot/build '{"name": "ada@example.org", "hall": 13}'
	[[ $output == *undone* ]]
	[ "$(cell mail list --json | jq -r '.mails[].to')" = ada@example.org ]

	cell -q run telemetry
	plays measure ok
	until_so 30 has_metric 'packing_seconds_sum{cell="depot",outcome="ok"} 0.25'
	until_so 30 has_metric 'crates_total{cell="depot",outcome="ok",hall="north"} 3'
	until_so 30 prints 'outer 0 false inner 5 true' spans
}

instances() { cell ps depot --json | jq '.instances[] | select(.state == "ready") | .instance'; }
has_metric() { cell telemetry metrics | grep -qxF "$1"; }
spans() {
	cell call telemetry trace "{}" |
		jq -r '.spans[].span | .name, .status // 0, has("parentId")' | xargs
}
shifts() { cat "$CELL_RUNDIR"/log/depot* | grep -c '^working$'; }
waiting() { cell coord locks --json | jq '.locks[0].waiting'; }
has_ended() { [ -z "$(node_pids depot)" ]; }

works() {
	local first
	depot_run "$1" work
	until_so 30 prints 1 shifts
	first=$(instances)
	cell -q run --new depot
	until_so 30 prints 1 waiting
	# A drain ends the wait for the lock.
	cell -q retire depot -i "$(instances | grep -vx "$first")"
	until_so 30 prints 0 waiting
	[ -z "$(shelves)" ]
	cell -q retire depot
	until_so 30 has_ended
	[ "$(shelves) $(shifts)" = 'closed 1' ]

	cell -q db delete shelf closed
	depot_write "$1" once
	cell -q run "$dir/depot" || true # it may end before the command asks for its health
	until_so 30 prints closed shelves
	until_so 30 has_ended
	run -1 grep 'program_ended\|drain_timeout' "$CELL_RUNDIR"/log/depot*
}

@test "Python has tables, locks, topics, jobs and telemetry" {
	depot_run python
	plays loop 'ok 9 count would block the event loop; call it through asyncio.to_thread()'
	has_tables
	has_locks
	sends

	# The cell hears its own topic, so it must start before it can publish a new field.
	depot_change 's/int64 load = 3.*/& optional string color = 4;/'
	cell -q run "$dir/depot"
	cell -q stream publish shelves '{"name": "older"}'
	until_so 60 cell db get shelf older
	# A field with another one's number would get that one's values.
	depot_change 's/int32 hall = 2;/& optional string color = 4;/; s/"load"]/"mass"]/
		s/int64 load = 3.*/int64 mass = 3 [(cell.db.column).renamed_from = "load"];/'
	run -8 cell run "$dir/depot"
	[[ $output == *"have no field"* ]]
}

@test "Go has tables, locks, topics, jobs and telemetry" {
	depot_run go
	has_tables
	has_locks
	sends
}

@test "TypeScript has tables, locks, topics, jobs and telemetry" {
	depot_run typescript
	guards_streams
	has_tables
	has_locks
	sends
}

@test "Java has tables, locks, topics, jobs and telemetry" {
	depot_run java
	guards_streams
	has_tables
	has_locks
	sends
}

@test "Rust has tables, locks, topics, jobs and telemetry" {
	depot_run rust
	guards_streams
	has_tables
	has_locks
	sends
}

@test "a worker in Python serves nothing, and a drain waits for it" {
	# The other tests have Debian's protobuf.
	depot_write python
	cp -Rp "$CELL_BUILD/tests/clients/python/newest/google" "$dir/depot/app"
	works python
}

@test "a worker in Go serves nothing, and a drain waits for it" { works go; }

@test "a worker in TypeScript serves nothing, and a drain waits for it" { works typescript; }

@test "a worker in Java serves nothing, and a drain waits for it" { works java; }

@test "a worker in Rust serves nothing, and a drain waits for it" { works rust; }

@test "a lock outlasts its lease, but a frozen program loses it" {
	LEASE=5 depot_run go work
	until_so 30 prints 1 shifts
	program=$(pgrep -P "$(node_pids depot)")
	cell -q run --new depot
	until_so 30 prints 1 waiting
	run ! until_so 7 prints 2 shifts
	kill -STOP "$program"
	until_so 60 prints 2 shifts
	grep -q lock_holder_silent "$CELL_RUNDIR"/log/depot*
}
