#!/usr/bin/env bats
# What travels in parts is whole or absent, whenever a node dies: a large commit, a new index,
# a snapshot.
#
#	COMMIT_ROWS=200000 INDEX_ROWS=1000000 BATS_TEST_TIMEOUT=3000 TEST_TIMEOUT=3000 \
#		make test T=raft_large
# STRIDE=1 kills after each part; by default it is after 1, 4, 16 and so on.

load "$CELL_TOP/tests/integration/celldb/replicas/teller"

teardown() { replicas_stop; }

# interrupt STEP COMMAND...: run it on the leader's node. When the log has STEP more entries,
# kill it, together with the leader's celldb or node, and with a follower's celldb.
interrupt() {
	local what=node index client
	((++n_kills % 2)) || what=celldb
	roles_find
	index=$(($(log_of "$leader" committed) + $1))
	links_delay 10ms
	mesh_begin "$leader" "${@:2}"
	client=$begun
	until_so 300 has_reached "$leader" "$index" "$client"
	kill -9 "$client" 2>/dev/null || true
	replicas_kill "$leader" "$what"
	replicas_kill "$follower" celldb
	mesh_await "$client" || true
	links_delay 0ms
	replicas_revive "$leader" "$what"
	replicas_revive "$follower" celldb
	consensus_wait 3
	# What the log has of it is decided once a later write is done.
	teller_on "$third" put
}

next_step() { step=$((step + ${STRIDE:-3 * step})); }

@test "a large commit is whole or absent" {
	mesh_apart=unrecorded
	teller_start 3
	rows=${COMMIT_ROWS:-25000}
	teller_on 2 fill 0 "$rows" 1
	for ((step = 1, round = 1; round == 1; )); do
		interrupt "$step" ./teller fill 0 "$rows" 2
		read -r round _ < <(teller_on 1 rounds)
		for node in 1 2 3; do
			[ "$(teller_on "$node" rounds)" = "$round $rows" ]
		done
		copies_agree
		next_step
	done
	[ "$round" -eq 2 ]
	[ -z "${COMMIT_ROWS:-}" ] || figure "absent after $((n_kills - 1)) kills, whole after the next"
}

@test "a large commit passes links with a round trip of 80 ms" {
	mesh_apart=unrecorded
	teller_start 3
	links_delay 40ms
	teller_on "$leader" fill 0 10000 1
	[ "$(teller_on "$follower" rounds)" = "1 10000" ]
}

@test "other writers do not wait a round trip for each part of a large commit" {
	teller_start 3
	# A commit of few rows takes the writer for all its parts.
	teller_on "$leader" wide 10
	line=$(until_so 60 mesh_on "$leader" eval 'cell logs celldb | grep large_commit')
	[[ $line =~ parts=([0-9]+)\ round_trips=([0-9]+) ]]
	# The smallest burst has four parts. A burst that fails is sent again with that size.
	((BASH_REMATCH[2] < BASH_REMATCH[1] / 4))
}

indexes() {
	until_so 60 db_on "$1" describe item --json | jq '[.. | objects | .indexes // empty | .[]] | length'
}

@test "a new index is whole or absent" {
	mesh_apart=unrecorded
	teller_start 3
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/teller.c" indexed -DINDEXED
	rows=${INDEX_ROWS:-20000}
	for ((first = 0; first < rows; first += 20000)); do
		teller_on "$leader" fill "$first" 20000 1
	done
	for ((step = 1, n = 0; n == 0; )); do
		interrupt "$step" ./indexed shelf
		n=$(indexes 1)
		[ "$(indexes 2) $(indexes 3)" = "$n $n" ]
		copies_agree
		next_step
	done
	for node in 1 2 3; do
		[ "$(patiently_on "$node" ./indexed shelf)" -eq "$first" ]
	done
	[ -z "${INDEX_ROWS:-}" ] || figure "absent after $((n_kills - 1)) kills, whole after the next"
}

# forget INDEX: write until no running member has the log's next entry
forget() {
	until (($(log_of "$leader" first) > $1 + 1 && $(log_of "$third" first) > $1 + 1)); do
		teller_on "$leader" bulk 2
	done
}

is_installed() { [ -d "$copy/store.2" ]; }
is_fetching() { [[ -s $copy/incoming/data.mdb && $copy/incoming/data.mdb -nt killed ]] || is_installed; }

@test "a snapshot under load is whole or absent" {
	export CELL_CELLDB_BEHIND=1M
	mesh_apart=unrecorded
	teller_start 3
	away=$follower copy=${home[follower]}/state/celldb/raft
	until_so 60 test -d "$copy/store.1"
	deposits_begin "$leader" "$third"
	mesh_kill "$away"
	teller_on "$leader" put
	forget "$(log_of "$leader" committed)"

	# The slow link keeps the snapshot on its way.
	mesh_around "$away" rate 20M
	replicas_revive "$away" node
	until_so 60 is_fetching
	# A copy that is catching up answers nothing itself, however stale the read may be.
	teller_on "$away" stale 600000

	replicas_kill "$away" celldb
	touch killed
	replicas_revive "$away" celldb
	until_so 60 is_fetching
	# Either of them may be the sender.
	replicas_kill "$leader" celldb
	replicas_kill "$third" celldb
	replicas_revive "$leader" celldb
	replicas_revive "$third" celldb

	mesh_around "$away" rate 0
	until_so 120 is_installed
	replicas_kill "$away" node
	replicas_revive "$away" node
	deposits_begin "$away"
	deposits_await 5 1 2 3
	deposits_end
	books_hold 1 2 3
	copies_agree
}
