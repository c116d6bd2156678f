#!/usr/bin/env bats
# Which nodes count for the majority of the keys: cell-security(8).
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh
load keys

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

# is_refused VALUE TEXT
is_refused() { [[ $(sealer open "$1") == UNAVAILABLE*"$2"* ]]; }

# replicas_promote COMMAND...: two replicas miss a forget and a key, and become servers.
# COMMAND runs on each of them before that.
replicas_promote() {
	local i
	servers_new 1
	ada=$(sealer seal shop/customer:7 Ada)
	for i in 2 3; do
		mesh_up $i
		mesh_join $i
	done
	mesh_wait 3
	mesh_replicas 1 2 3
	mesh_replicas 2 1 3
	mesh_replicas 3 1 2
	servers_at 1
	for i in 2 3; do
		until_so 30 mesh_on $i opens "$ada" Ada
	done
	until_so 30 copies_are 1 3
	for i in 2 3; do
		mesh_on $i "$@"
	done

	# Node 1 is the only voter. While it trusts no replica, they hear nothing.
	mesh_replicas 1 1
	until_so 30 copies_are 1 1
	bob=$(sealer seal shop/customer:8 Bob)
	run forget shop/customer:7
	is_forgotten "$ada"
	cell -q disable security
	servers_join 2
	servers_join 3
	for i in 2 3; do
		until_so 30 servers_are $i 3
	done
}

new_servers_catch_up() {
	run -1 mesh_on 2 sealer open "$ada"
	[[ $output == *'start or remove the others'* ]]
	mesh_on 1 cell -q enable security
	until_so 60 copies_are 2 3
	mesh_kill 1
	mesh_on 2 is_forgotten "$ada"
	mesh_on 3 opens "$bob" Bob
}

@test "replicas that become servers count only once they have caught up" {
	replicas_promote true
	new_servers_catch_up
}

@test "so do replicas that become servers while their cell does not run" {
	replicas_promote cell -q disable security
	mesh_on 2 cell -q enable security
	mesh_on 3 cell -q enable security
	new_servers_catch_up
}

@test "a server that blocks the others serves no key alone" {
	servers_new 1 2 3
	ada=$(sealer seal shop/customer:7 Ada)
	until_so 30 copies_are 1 3
	cell -q gateway trust block "${name[2]}"
	opens "$ada" Ada
	cell -q gateway trust remove --force "${name[3]}"
	run mesh_on 2 forget shop/customer:7
	mesh_on 3 is_forgotten "$ada"

	run sealer open "$ada"
	[[ $output == UNAVAILABLE*'1 of 3 nodes answer'*'cell gateway trust keep'* ]]
	run -8 cell health security
	[[ $output == *'cell gateway trust keep'* ]]
	mesh_down 1
	mesh_again 1
	until_so 30 is_refused "$ada" '1 of 3 nodes answer'
	run -1 sealer seal shop/customer:8 Bob

	cell -q gateway trust keep "${name[2]}"
	until_so 60 is_forgotten "$ada"
	until_so 30 is_healthy
}

# majority_lose: node 1 is left of three servers, and has signed the removal of the others
majority_lose() {
	servers_new 1 2 3
	ada=$(sealer seal shop/customer:7 Ada)
	until_so 30 copies_are 1 3
	servers_lose 2 3
	cell -q gateway trust remove --force "${name[2]}"
	cell -q gateway trust remove --force "${name[3]}"
	until_so 30 is_refused "$ada" '1 of 3 nodes answer'
}

@test "the last server serves its keys again in a new mesh" {
	majority_lose
	cell -q gateway leave --force
	until_so 30 opens "$ada" Ada
	until_so 30 is_healthy
}

@test "the last server serves its keys again after a recovery" {
	majority_lose
	cell -q recover --yes
	until_so 30 opens "$ada" Ada
	for i in 4 5; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 copies_are 4 3
	mesh_on 5 opens "$ada" Ada
	until_so 30 mesh_on 1 is_healthy
}

@test "a replica that becomes the first server reads those that voted before" {
	mesh_start 3 'replicas = *'
	servers_at 1
	ada=$(sealer seal shop/customer:7 Ada)
	for i in 1 2 3; do
		until_so 30 copies_are $i 3
	done
	cell -q disable security
	bob=$(mesh_on 2 sealer seal shop/customer:8 Bob)
	run mesh_on 2 forget shop/customer:7
	mesh_on 3 is_forgotten "$ada"
	mesh_on 2 cell -q disable security
	mesh_on 3 cell -q disable security

	cell -q init --server "${ip[1]}"
	cell -q enable security
	run -1 sealer open "$ada"
	[[ $output == *'start or remove'* ]]
	run -8 cell health security
	mesh_on 2 cell -q enable security
	mesh_on 3 cell -q enable security
	until_so 60 is_forgotten "$ada"
	until_so 30 is_healthy

	# From now on it needs no replica.
	mesh_kill 2 3
	opens "$bob" Bob
}

@test "so do two of five replicas that become the first servers together" {
	mesh_start 5 'replicas = *'
	servers_at 1
	ada=$(sealer seal shop/customer:7 Ada)
	for i in 1 2 3 4 5; do
		until_so 60 copies_are $i 5
	done
	for i in 1 2; do mesh_on $i cell -q disable security; done
	run mesh_on 3 forget shop/customer:7
	mesh_on 4 is_forgotten "$ada"
	for i in 3 4 5; do mesh_on $i cell -q disable security; done

	cell -q init --server "${ip[1]}"
	servers_join 2
	until_so 30 servers_are 2 2
	for i in 1 2; do mesh_on $i cell -q enable security; done
	run -1 sealer open "$ada"
	[[ $output == *'start or remove'* ]]
	run -8 cell health security
	for i in 3 4 5; do mesh_on $i cell -q enable security; done
	until_so 60 is_forgotten "$ada"
	until_so 30 is_healthy

	mesh_kill 3 4 5
	mesh_on 2 is_forgotten "$ada"
}

@test "so does a first server that has never had a key" {
	mesh_up 2 'replicas = *'
	mesh_up 3 'replicas = *'
	mesh_join 3 2
	servers_at 2
	until_so 30 copies_are 2 2
	ada=$(until_so 30 sealer seal shop/customer:7 Ada)
	for i in 2 3; do mesh_on $i cell -q disable security; done

	mesh_up 1 'replicas = *'
	mesh_join 1 2
	mesh_wait 3
	servers_at 1
	cell -q init --server "${ip[1]}"
	until_so 30 servers_are 1 1
	run -1 sealer seal shop/customer:7 Ada
	[[ $output == *'start or remove'* ]]
	for i in 2 3; do mesh_on $i cell -q enable security; done
	until_so 60 opens "$ada" Ada
}
