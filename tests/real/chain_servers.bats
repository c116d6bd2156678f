#!/usr/bin/env bats
# One account on three servers, with anvil: `make check-chain`.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load chain/anvil

setup_file() { token_compile; }

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	anvil_start
}

teardown() {
	cell chain list || true
	cell health chain || true
	anvil_stop
	mesh_stop
}

is_redundant() { [[ $(cell health --mesh --redundancy) != *'chain account'* ]]; }

@test "an account grows to three servers, outlives the one that works for it, and is restored" {
	local i pids=() holder left=()
	mesh_up 1
	account_set
	sends 1
	mining prints 1 n_events
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 1
	run ! is_redundant
	until_so 60 cell secret share treasury
	mesh_on 2 cell nucleus refuse chain
	mesh_on 2 sends 1
	until_so 60 mesh_on 2 health_says 'cell chain allow'
	for i in 1 2 3; do
		until_so 60 mesh_on $i cell chain allow
		mesh_on $i sends 1 2 3 4 5 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	mining prints 5 n_confirmed
	until_so 120 cell health --mesh
	until_so 60 is_redundant
	cell -q backup --mesh mesh.tar

	touch "$faults/deaf"
	sends 6 7
	until_so 60 prints pending record_of 7
	holder=$(cell chain accounts --json | jq -r '.accounts[].node')
	for i in 1 2 3; do
		if [ "${name[i]}" = "$holder" ]; then mesh_kill $i; else left+=("$i"); fi
	done
	[ ${#left[@]} = 2 ]
	rm "$faults/deaf"
	servers_at "${left[0]}"
	mining prints 7 n_confirmed
	mining prints 7 n_events

	servers_lose "${left[@]}"
	servers_new 4 5 6
	cell -q restore mesh.tar
	sends 8 7 6
	for i in 4 5 6; do
		until_so 60 mesh_on $i cell chain allow
	done
	mining prints confirmed record_of 8
	mining prints 8 n_events
	[ "$(transfers)" = '1 2 3 4 5 6 7 8' ]
	# The first is the token's creation, and 16 are empty. A server that looks late adds more.
	[ "$(n_nonces pending)" -ge 25 ]
}
