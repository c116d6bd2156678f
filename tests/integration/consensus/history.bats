#!/usr/bin/env bats
# Ten clients on three nodes record what they see while leaders are killed, stopped, cut off
# and delayed. The program linear judges each history.
#
# HISTORIES=100 records so many. HISTORIES_DIR=folder keeps them.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/history"

BATS_TEST_TIMEOUT=$((${BATS_TEST_TIMEOUT:-120} * ${HISTORIES:-1}))

setup() {
	mesh_start_apart 3
	consensus_start 3
	cd "$BATS_TEST_TMPDIR"
}

teardown() {
	local i
	resume
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		tail -n 4 client-*
		for i in 1 2 3; do
			mesh_on "$i" cell consensus status || true
			mesh_on "$i" cell logs -n 30 || true
		done
	fi
	mesh_stop
}

# start_clients PREFIX [stale]: client N is on node N, and so on round the nodes
start_clients() {
	local n
	for n in $(seq 10); do
		mesh_begin $(((n - 1) % 3 + 1)) history_client "$n" "$@" >"client-$n"
	done
	await_answers 1 client-*
}

# stop_clients FILE: their history goes there
stop_clients() {
	local pid
	kill "${all_begun[@]}"
	for pid in "${all_begun[@]}"; do
		wait "$pid"
	done
	all_begun=()
	cat client-* >"$1"
}

# Each fault hits node $leader. Node $other is one of the two others.
find_leader() {
	leader=$(consensus_leader)
	other=$(((leader + RANDOM % 2) % 3 + 1))
}

has_successor() { consensus_name_leader "$other" | grep -qvx "$leader"; }

await_successor() {
	until_so 30 has_successor
	await_answers 5 "client-$other"
}

fault_kill() {
	mesh_kill "$leader"
	await_successor
	mesh_again "$leader"
}

# The whole node, or only the member, whose calls then queue up.
fault_stop() {
	if ((RANDOM % 2)); then
		mapfile -t stopped < <(mesh_pids "$leader")
	else
		mapfile -t stopped < <(mesh_on "$leader" node_pids consensus)
	fi
	kill -STOP "${stopped[@]}" || true # a process may have ended since
	await_successor
	resume
}

resume() {
	[ ${#stopped[@]} -eq 0 ] || kill -CONT "${stopped[@]}" || true
	stopped=()
}

# First from one node, so that the followers' logs differ.
fault_partition() {
	mesh_between "$leader" "$other" cut
	await_answers 3 "client-$((6 - leader - other))"
	mesh_around "$leader" cut
	await_successor
	mesh_around "$leader" heal
}

fault_delay() {
	mesh_around "$leader" delay "$((5 + RANDOM % 40))ms"
	await_answers 3 "client-$other"
	mesh_on "$other" cell -q consensus transfer || true # it may time out
	await_answers 3 "client-$leader"
	mesh_around "$leader" delay 0ms
}

fault_kill_all_members() {
	local i
	for i in 1 2 3; do
		mesh_on "$i" node_pids consensus
	done | xargs kill -9
}

# record N FILE: kill, stop and partition each force a change of leader
record() {
	local fault faults=(kill stop partition delay)
	(($1 % 4)) || faults+=(kill_all_members)
	start_clients "$1/"
	for fault in $(shuf -e "${faults[@]}"); do
		find_leader
		echo "history $1 at $SECONDS s: $fault, node $leader leads"
		"fault_$fault"
		await_answers 3 client-[123]
	done
	await_answers 1 client-*
	until_so 30 has_answers 1000 client-*
	stop_clients "$2"
}

@test "histories are linearizable while leaders are killed, stopped, cut off and delayed" {
	for number in $(seq "${HISTORIES:-1}"); do
		history=${HISTORIES_DIR:-.}/history-$number
		record "$number" "$history"
		grep -q ' cas .* -> ok' "$history"
		grep -q ' txn if .* -> no' "$history"
		linear "$history"
	done
}

@test "the checker finds stale reads in a real history" {
	start_clients planted/ stale
	mesh_around 3 cut
	await_answers 30 client-1
	await_answers 5 client-3
	stop_clients history
	run linear history
	[ "$status" -eq 1 ]

	# The values alone show it too.
	sed -E 's/ @[0-9]+$//' history >values
	run linear values
	[ "$status" -eq 1 ]
}
