#!/usr/bin/env bats
# Raft tables on servers, whose node.conf names no replicas.

bats_require_minimum_version 1.5.0
load teller
load "$CELL_TOP/tests/lib/servers"

teardown() { replicas_stop; }

has_spare_copies() { mesh_on "$1" cell health --mesh --redundancy 2>&1 | grep -qE '^copies +passing'; }

@test "the first server's rows reach the others, and a new machine with its name" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/teller.c"
	servers_start 1
	teller_on 1 open
	deposits_begin 1
	for n in 2 3; do
		mesh_up $n
		servers_join $n
	done
	until_so 30 servers_vote 2 3
	until_so 60 has_spare_copies 2
	deposits_await 5 1
	deposits_end

	mesh_kill 1
	books_hold 2 3
	rm -r "${home[1]}"
	servers_remove 1 2 3
	mesh_up 1
	servers_join 1 2
	until_so 60 servers_vote 1 3
	until_so 60 has_spare_copies 1

	mesh_kill 2
	books_hold 1 3
}
