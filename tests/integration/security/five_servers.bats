#!/usr/bin/env bats
# What five servers may lose: cell-servers(7).
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh
load keys

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

servers_add() {
	local i
	for i; do
		mesh_up "$i"
		servers_join "$i"
	done
}

@test "servers that were away count for no majority after two others are removed" {
	servers_new 1 2 3
	servers_add 4 5
	servers_at 1
	until_so 60 copies_are 1 5
	ada=$(sealer seal shop/customer:7 Ada)
	for i in 4 5; do
		until_so 30 has_key $i shop/customer:7
		until_so 30 copies_are $i 5
	done
	mesh_kill 4 5
	bob=$(sealer seal shop/customer:8 Bob)
	run forget shop/customer:7
	mesh_on 3 is_forgotten "$ada"

	# Only node 3 is left with the tombstone and the new key, and it does not tell.
	servers_lose 1 2
	mesh_on 3 cell -q disable security
	mesh_down 3
	for i in 3 4 5; do
		mesh_again $i
	done
	servers_remove 1 3 4 5
	servers_remove 2 3 4 5
	for i in 4 5; do
		until_so 30 servers_are $i 3
	done
	run -1 mesh_on 4 sealer open "$ada"
	[[ $output == *'start or remove the others'* ]]

	mesh_on 3 cell -q enable security
	until_so 60 copies_are 4 3
	mesh_kill 3
	mesh_on 4 is_forgotten "$ada"
	mesh_on 5 opens "$bob" Bob
}
