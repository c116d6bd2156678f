#!/usr/bin/env bats
# What five servers may lose: cell-servers(7).
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh
load keys

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

# voters_are STATE: the result of that check of redundancy
voters_are() { cell health --mesh --redundancy 2>&1 | grep -qE "^ *voters +$1"; }

# redundancy_says TEXT
redundancy_says() { [[ $(cell health --mesh --redundancy 2>&1) == *"$1"* ]]; }
# The audit trail is a raft table.
trail_has() { cell audit list --limit 0 --json | grep -q "$1"; }

servers_add() {
	local i
	for i; do
		mesh_up "$i"
		servers_join "$i"
	done
}

@test "five servers vote once all can, and tables and keys outlast the same losses" {
	servers_new 1 2 3
	ada=$(sealer seal shop/customer:7 Ada)
	bob=$(sealer seal shop/customer:8 Bob)
	until_so 60 cell audit list
	servers_add 4
	mesh_up 5
	cell -q disable consensus
	servers_join 5
	servers_at 1
	until_so 60 copies_are 1 5
	until_so 30 redundancy_says '5 servers have only 3 voters'
	redundancy_says "upgrade Cell on ${name[5]}"
	servers_vote 1 3

	mesh_on 5 cell -q enable consensus
	until_so 60 servers_vote 5 5
	until_so 30 voters_are passing
	until_so 60 cell health --mesh
	mesh_kill 1 2
	servers_at 4
	until_so 60 cell consensus put greeting hello
	cell secret set --local late-key <<<value
	until_so 60 trail_has late-key
	until_so 30 opens "$bob" Bob
	run forget shop/customer:7
	mesh_on 5 is_forgotten "$ada"

	mesh_kill 3
	run ! cell consensus put greeting bye
	run -1 sealer open "$bob"

	# Both go on while the lost ones are removed one by one.
	mesh_again 3
	servers_at 4
	for lost in 1 2; do
		servers_remove $lost 3 4 5
		until_so 30 servers_are 4 $((5 - lost))
		until_so 60 cell consensus put greeting again
		until_so 30 sealer seal shop/new:$lost Eve
	done
	until_so 60 servers_vote 4 3
	until_so 60 copies_are 4 3
	mesh_kill 3
	until_so 60 cell consensus put greeting last
	opens "$bob" Bob
	is_forgotten "$ada"
}

@test "placed logs spread over five voters only when the owner adds the fourth" {
	servers_new 1 2 3
	until_so 60 cell audit list
	log=$(cell consensus logs --json | jq -r '.logs[] | select(.name == "raft") | .log')
	until_so 30 cell consensus place "$log" --copies 3
	servers_add 4 5
	servers_at 1
	until_so 30 redundancy_says "to accept that, run: cell consensus add ${name[4]}"
	servers_vote 1 3
	cell consensus add "${name[4]}"
	until_so 60 servers_vote 1 5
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
