#!/usr/bin/env bats
# `make check-serializable`: Porcupine judges a list-append history of three nodes.
# TRANSACTIONS counts those with an answer. SEED picks them and the FAULTS, but not their timing.
# The folder RESULTS gets the report, the history and the clients' errors.

: "${TRANSACTIONS:=100000}" "${FAULTS:=30}" "${SEED:=$RANDOM}"
load "$CELL_TOP/tests/lib/replicas"
load serializable/history

teardown() { replicas_stop; }

# entry ID STATUS OP SAW: a transaction of one step, which runs at the time ID
entry() {
	echo "{\"id\": $1, \"call\": $1, \"return\": $1, \"status\": \"$2\", \"steps\":
		[{\"op\": \"$3\", \"table\": \"raft\", \"saw\": \"$4\"}]}"
}

# verdict STATUS SAW SAW: on an append with that status, a read and a refusal
verdict() {
	{
		entry 1 "$1" append ""
		entry 2 OK get "$2"
		entry 3 OUT_OF_RANGE get "$3"
	} | judge | sed -n 's/^rounds: \(.*\)=1$/\1/p'
}

@test "the judge allows only an unknown commit to come late, or never" {
	[ "$(verdict OK " 1" " 1")" = Ok ]
	[ "$(verdict OK "" " 1")" = Illegal ]
	[ "$(verdict OK " 1" "")" = Illegal ]
	[ "$(verdict ABORTED "" " 1")" = Illegal ]
	[ "$(verdict OUT_OF_RANGE " 1" " 1")" = Illegal ]
	[ "$(verdict UNAVAILABLE "" "")" = Ok ]
	[ "$(verdict UNAVAILABLE "" " 1")" = Ok ]
	[ "$(verdict UNAVAILABLE " 1" "")" = Illegal ]
}

# fault I WHAT: cut node I off, or kill WHAT there. The others go on for a while.
fault() {
	if [ "$2" = partition ]; then
		mesh_around "$1" cut
		await_answers $(($(answered) + 100))
		mesh_around "$1" heal
	else
		replicas_kill "$@"
		await_answers $(($(answered) + 100))
		replicas_revive "$@"
	fi
}

# read_all NAME: on each node, since each has local lists
read_all() {
	local i
	for i in 1 2 3; do
		mesh_on $i timeout 120 ./lists read $i >"$1$i.json" 2>>"$RESULTS/errors"
	done
}

@test "transactions are strictly serializable under kills and partitions" {
	local n clients=() faults=(partition node celldb partition consensus txn)
	echo "seed: $SEED" >"$RESULTS/report"
	: >"$RESULTS/errors"
	mesh_apart=unrecorded
	replicas_start 3 3
	replicas_build "$BATS_TEST_DIRNAME/serializable/lists.c"
	until_so 60 db_on 1 shards 3
	truncate -s 16 progress
	read_all first
	for n in 0 1 2 3 4 5; do
		mesh_begin $((n % 3 + 1)) ./lists run $((n % 3 + 1)) $((SEED * 6 + n + 1)) \
			>client$n.json 2>>"$RESULTS/errors"
		clients+=("$begun")
	done
	RANDOM=$SEED
	for ((n = 0; n < FAULTS; n++)); do
		await_answers $(((n + 1) * TRANSACTIONS / (FAULTS + 1)))
		fault $((RANDOM % 3 + 1)) "${faults[n % 6]}"
		echo "${faults[n % 6]}" >&4
	done 4>faults
	await_answers "$TRANSACTIONS"
	touch stop
	mesh_await "${clients[@]}"
	read_all last
	history_judge
}
