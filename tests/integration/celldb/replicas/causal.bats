#!/usr/bin/env bats
# The cost of work on a follower: causal reads (<cell/internal/table/hints.h>), and commits.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

# n_barriers I
n_barriers() {
	mesh_on "$1" cell top --json -n 20ms consensus |
		jq '[.instances[].methods[] | select(.method | endswith("/Barrier")).calls] | add'
}

@test "a causal read asks no majority, and never lacks a commit of its node" {
	replicas_start 3 3
	replicas_build "$BATS_TEST_DIRNAME/causal.c" causal -I"$CELL_TOP/core/include"
	mesh_on 1 ./causal <<<0
	follower=$(($(replicas_leader) % 3 + 1))
	[ "$(printf '%s\n\n' {1..100} | mesh_on $follower ./causal | xargs)" = "$(echo {1..100})" ]

	before=$(n_barriers $follower)
	[ "$(printf '\n%.0s' {1..500} | mesh_on $follower ./causal | uniq)" = 100 ]
	(($(n_barriers $follower) - before < 100))

	# The search for a table without a version needs no barrier of its own.
	before=$(n_barriers $follower)
	[ "$(printf '\n%.0s' {1..200} | mesh_on $follower ./causal by-name | uniq)" = 100 ]
	(($(n_barriers $follower) - before < 100))
	before=$(n_barriers $follower)
	[ "$(printf '?\n%.0s' {1..200} | mesh_on $follower ./causal by-name | uniq)" = 100 ]
	(($(n_barriers $follower) - before >= 200 && $(n_barriers $follower) - before < 300))

	# The commit goes to the leader, and its entry does not reach this copy.
	mkfifo orders
	mesh_on $follower ./causal <orders >got 2>errors 3>&- &
	reader=$!
	exec {orders}>orders
	echo >&"$orders"
	until_so 30 has_lines got 1
	replicas_pause $follower consensus
	printf '101\n\n' >&"$orders"
	exec {orders}>&-
	wait $reader || cat errors # it may fail, but not give the old row
	[[ $(sed 1d got) =~ ^(101)?$ ]]
	replicas_resume
	[ "$(mesh_on $follower ./causal <<<'')" = 101 ]
}

# has_drawn_lead I: it leads, after 300 more commits from there
has_drawn_lead() {
	seq 300 | mesh_on "$1" ./causal 2>>errors
	[ "$(replicas_leader)" = "$1" ]
}

@test "the lead goes to the node that commits, and no commit fails meanwhile" {
	replicas_start 3 3
	replicas_build "$BATS_TEST_DIRNAME/causal.c" causal -I"$CELL_TOP/core/include"
	mesh_on 1 ./causal <<<0
	follower=$(($(replicas_leader) % 3 + 1))
	until_so 90 has_drawn_lead $follower
	[ ! -s errors ]
	[ "$(mesh_on $follower ./causal <<<'')" = 300 ]
}
