#!/usr/bin/env bats
# Transactions over raft and sharded tables on three nodes, and fences there.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	replicas_start 3 3
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/split/mover.c"
	until_so 60 mesh_on 1 ./mover open rl
}

teardown() {
	[ -z "${PG_PID:-}" ] || postgres_stop
	replicas_stop
}

# keys FILTER: jq finds it true of the keys that decide transactions
keys() { consensus_on 1 list --json txn/decision/ | jq -e ".pairs // [] | $1" >/dev/null; }
lines() { wc -l <"$1"; }
has_more() { (($(lines "$1") > $2)); }
is_stopped() { [[ $(ps -o stat= -p "$1") == T* ]]; }

@test "transfers between shards keep their sum, whoever is killed" {
	for i in 1 2; do
		mesh_begin $i ./mover moves $i >moved$i 2>refused$i
		movers[i]=$begun
	done
	for victim in "1 txn" "2 celldb" "3 node" "1 consensus" "1 celldb" "2 txn"; do
		for i in 1 2; do until_so 60 has_more moved$i $(($(lines moved$i) + 5)); done
		# shellcheck disable=SC2086 # two words
		replicas_kill $victim
		# shellcheck disable=SC2086
		replicas_revive $victim
	done
	for i in 1 2; do
		until_so 60 has_more moved$i $(($(lines moved$i) + 5))
		kill "${movers[i]}"
		wait "${movers[i]}"
	done
	for i in 1 2 3; do
		[ "$(until_so 30 mesh_on $i ./mover sum 2>/dev/null)" = 2500 ]
	done
	# Each key is under a lease, and ends with it.
	until_so 30 keys 'length > 0 and all(.lease != null)'
}

@test "a commit that is sent again through other nodes, also at once, is applied once" {
	for i in 1 2 3; do
		mesh_begin $i until_so 60 ./mover insert a >answer$i
		senders[i]=$begun
	done
	wait "${senders[@]}"
	[[ $(<answer1) == "101 102 103 104 105 106 at "[1-9]* ]]
	cmp answer1 answer2
	cmp answer1 answer3
	[ "$(mesh_on 2 ./mover insert a)" = "$(<answer1)" ]
	[ "$(mesh_on 3 ./mover sum)" = 2514 ]
}

@test "the coordinator's node is lost after the prepare, and the rows are free within seconds" {
	id=$(TIMEOUT_MS=5000 until_so 30 mesh_on 3 ./mover prepare)
	replicas_kill 3 node
	until_so 20 mesh_on 1 ./mover move r 1 2 3
	[ "$(mesh_on 2 ./mover show r 1 2 3)" = "97 101 101 101" ]
	keys "any((.key | endswith(\"$id\")) and .value == \"abort\" and .lease != null)"
}

@test "the coordinator's node is lost after the decision, and the others carry it out" {
	id=$(TIMEOUT_MS=8000 until_so 30 mesh_on 3 ./mover prepare)
	# txn tells the databases through this celldb.
	replicas_pause 3 celldb
	mesh_begin 3 ./mover commit "$id" 2>/dev/null
	until_so 30 keys "any((.key | endswith(\"$id\")) and (.value | startswith(\"commit\")))"
	run -1 mesh_on 3 cell txn abort "$id"
	replicas_kill 3 node
	until_so 30 prints "0 0 0 0" mesh_on 1 ./mover show r 1 2 3
	# Its own databases may still ask, so the key stays until the node returns.
	keys "any((.key | endswith(\"$id\")) and .lease == null)"
	replicas_revive 3 node
	until_so 30 mesh_on 3 ./mover commit "$id"
	until_so 30 keys 'all(.lease != null)'
}

@test "a lost node's key goes, unless a participant of that node may ask" {
	old=txn/decision/0000000100000001/0000000000000000000000000000000
	consensus_on 1 put "${old}1" "commit celldb/raft celldb/shard-3"
	consensus_on 1 put "${old}2" "commit celldb/raft postgres"
	until_so 30 mesh_on 2 ./mover move r 1
	until_so 30 keys "map(.key | select(startswith(\"$old\"))) == [\"${old}2\"]"
}

@test "an old holder of a lock cannot write what the new holder on another node has read" {
	until_so 30 mesh_on 1 ./mover peek l
	until_so 30 mesh_on 2 ./mover peek r
	for places in r 1 "2 3" "r l"; do
		read -r place other <<<"$places"
		before=$(mesh_on 1 ./mover show r l 1 2 3)
		# shellcheck disable=SC2086 # it may be no word
		mesh_begin 1 ./mover locked "$place" stop $other 2>said
		until_so 30 is_stopped "$begun"
		mesh_on 2 ./mover peek "$place"
		kill -CONT "$begun"
		wait "$begun" || true
		grep "fenced off: the lock 'mutex/.*books' is lost" said
		[ "$(mesh_on 1 ./mover show r l 1 2 3)" = "$before" ]
	done
	# The next holder writes, on the node of the old one too.
	mesh_on 1 ./mover locked r
	mesh_on 3 ./mover locked 1
	[ "$(mesh_on 2 ./mover show r 1)" = "101 101" ]
}

@test "a transaction spans PostgreSQL, raft and shards" {
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	dir=${home[1]} postgres_start
	cell -q run postgres
	cell -q run coord
	project_enter "${home[1]}/project" mover
	cp "$CELL_TOP/tests/integration/celldb/replicas/split/mover.c" .
	# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
	cellc $flags -DPOSTGRES -o mover mover.c $libs
	./mover open pg
	./mover move p r
	./mover move p r l 1 2
	[ "$(./mover show p r l 1 2)" = "95 102 101 101 101" ]
	./mover charge p r 1
	[ "$(./mover show p r 1)" = "94 101 100" ]
	run -1 ./mover move p g
	[[ $output == *"cannot write the gossip table tip together with"* ]]
	sql 'UPDATE fund SET balance = 0'
	run ! ./mover move p r 1
	run ! ./mover charge p r 1
	until_so 30 prints "0 101 100" ./mover show p r 1
	until_so 30 prints 0 sql "SELECT count(*) FROM pg_prepared_xacts"
}
