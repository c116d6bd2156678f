#!/usr/bin/env bats
# A bank on raft tables, on three members and a fourth node. All four make deposits, watch them
# and record histories, while nodes, celldb and consensus are killed, stopped or cut off in turn.
#
#	DEPOSITS=20000 HISTORIES=100 TEST_TIMEOUT=3000 make test T=raft_bank

load "$CELL_TOP/tests/integration/celldb/replicas/teller"
load "$CELL_TOP/tests/lib/history"

BATS_TEST_TIMEOUT=$((${BATS_TEST_TIMEOUT:-120} + 30 * ${HISTORIES:-4}))

teardown() { replicas_stop; }

# One for each history, in turn. The fourth node is no member.
faults=(
	kill:node:leader pause:celldb:leader cut:node:leader kill:consensus:leader
	kill:celldb:{leader,fourth} pause:{node,consensus}:leader
	{kill,pause}:{node,celldb,consensus}:follower cut:node:follower
	kill:{node,consensus}:fourth pause:{node,celldb,consensus}:fourth cut:node:fourth
)
fourth=4

# strike HOW WHAT I: the fault lasts until the other nodes have gone on
strike() {
	local others
	others=$(seq 4 | grep -vx "$3")
	case $1 in
	kill) replicas_kill "$3" "$2" ;;
	pause) replicas_pause "$3" "$2" ;;
	cut) mesh_around "$3" cut ;;
	esac
	deposits_await 5 $others
	await_answers 3 $(printf 'client-%s ' $others)
	case $1 in
	kill) replicas_revive "$3" "$2" ;;
	pause) replicas_resume ;;
	cut) mesh_around "$3" heal ;;
	esac
}

# record N HOW:WHAT:WHO: the file history-N, from two clients on each node
record() {
	local n how what who clients=()
	IFS=: read -r how what who <<<"$2"
	for n in $(seq 8); do
		mesh_begin $(((n - 1) % 4 + 1)) history_client "$n" "$1/" table >"client-$n"
		clients+=("$begun")
	done
	await_answers 3 client-*
	roles_find
	echo "history $1 at $SECONDS s: $2, node ${!who}"
	strike "$how" "$what" "${!who}"
	deposits_await 5 1 2 3 4
	await_answers 5 client-*
	kill "${clients[@]}"
	mesh_await "${clients[@]}"
	cat client-* >"history-$1"
}

has_deposits() { [ "$(cat acked-* | wc -l)" -ge "$1" ]; }

@test "balances are exact, watches miss nothing, and histories are linearizable" {
	mesh_apart=unrecorded
	teller_start 4
	for node in 1 2 3 4; do
		mesh_begin "$node" ./teller watch >"watched-$node"
	done
	deposits_begin 1 2 3 4
	for ((number = 0; number < ${HISTORIES:-4}; number++)); do
		record "$number" "${faults[number % ${#faults[@]}]}"
		linear "history-$number"
	done
	until_so $((60 + ${DEPOSITS:-0} / 50)) has_deposits "${DEPOSITS:-500}"
	deposits_end
	grep -q ' cas .* -> ok' history-*
	grep -q ' cas .* -> no' history-*

	books_hold 1 2 3 4
	for node in 1 2 3 4; do
		until_so 60 has_lines "watched-$node" "$(wc -l <acked)"
		cmp watched-1 "watched-$node"
	done
	sort -n watched-1 | diff acked -
	copies_agree
	[ -z "${HISTORIES:-}" ] || figure "$(wc -l <acked) deposits;" \
		"$HISTORIES histories with $(answers history-*) answers"
}
