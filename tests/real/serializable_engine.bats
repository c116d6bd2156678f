#!/usr/bin/env bats
# `make check-serializable ENGINE=NAME`: the history of serializable.bats, with all tables in one
# engine. Each of the FAULTS is a kill. If the engine has a server, every second one hits that.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers
# bats file_tags=engines

: "${FAULTS:=100}" "${TRANSACTIONS:=$((FAULTS * 200))}" "${SEED:=$RANDOM}" "${MEMBERS:=3}"
load "$CELL_TOP/tests/lib/engine"
load serializable/history

# on_second COMMAND...: on the second node, if there is one
on_second() {
	local dir=${second_dir:-$dir} core=${second_core:-}
	CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state "$@"
}

# The cells of two nodes share a replica set, so only the server can order their commits.
second_start() {
	local dir core CELL_RUNDIR CELL_STATEDIR
	NODE_NAME=second$$ node_start
	second_dir=$dir second_core=$core
	mongo_use cell
}

teardown() {
	[ "${#clients[@]}" = 0 ] || kill "${clients[@]}" 2>/dev/null || true
	engine_stop
	on_second node_stop
	node_stop
}

lists_build() {
	local edit='s/(replicate = [^)]*)//'
	[ "$ns" = db ] || edit+='; s/ORDER BY id"/&, atomic = true/'
	engine_has_queries || flags+=' -DNO_QUERIES'
	project_enter "$dir/lists" lists
	sed "$edit; $to_engine" "$BATS_TEST_DIRNAME/serializable/lists.c" >lists.c
	cellc $flags -o lists lists.c $libs
}

# client_begin N
client_begin() {
	./lists run 1 $((SEED * 6 + $1)) >"client$1.json" 2>>"$RESULTS/errors" 3>&- &
	clients+=($!)
}

@test "transactions are strictly serializable while the engine is killed" {
	local n
	echo "$database, seed: $SEED" >"$RESULTS/report"
	compile_setup
	node_start
	engine_start
	[ "$database" != mongo ] || second_start
	lists_build
	truncate -s 16 progress
	timeout 120 ./lists read 1 >first.json 2>"$RESULTS/errors"
	for n in 1 2 3; do
		client_begin $n
		on_second client_begin $((n + 3))
	done
	for ((n = 0; n < FAULTS; n++)); do
		await_answers $(($(answered) + TRANSACTIONS / FAULTS))
		if engine_has_server && ((n % 2)); then
			engine_crash_server
			echo server >>faults
		else
			engine_crash_cell
			echo cell >>faults
		fi
	done
	await_answers $(($(answered) + 100))
	touch stop
	for n in "${clients[@]}"; do wait "$n"; done
	clients=()
	timeout 120 ./lists read 1 >last.json 2>>"$RESULTS/errors"
	history_judge
}
