#!/usr/bin/env bats
# The audit trail on three servers. KILLS=300 makes the long run.
# shellcheck disable=SC2154 # variables of the helpers

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/replicas"
load vault

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	writers=()
}
teardown() {
	((${#writers[@]} == 0)) || kill "${writers[@]}"
	mesh_stop
}

@test "the chain of one node grows to three servers, outlives that node, and is restored" {
	mesh_up 1
	vault_build "$to_raft"
	vault_run "${home[1]}"
	order rent 1
	until_so 60 is_drained
	cell audit verify --save kept
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 2
	until_so 60 prints intact verdict --checkpoint kept
	vault_run "${home[2]}"
	order rent 2
	until_so 60 is_drained
	until_so 60 cell health --mesh
	cell audit verify --checkpoint kept --save kept
	cell -q backup --mesh mesh.tar

	mesh_kill 1
	until_so 60 boxes
	order rent 3
	servers_at 3
	until_so 60 prints '1:ok 2:ok 3:ok' outcomes rented
	run -0 cell audit verify --checkpoint kept --save later
	[[ $output == *'entries may still wait on node1'* ]]
	[ "$(verdict)" = intact ]

	# Without a majority: the origin 1 and the action "x".
	mesh_kill 2
	cell call audit Record "{\"entries\": [\"$(printf '\x09\x01\0\0\0\0\0\0\0\x4a\x01x' | base64)\"]}"
	mesh_again 1
	mesh_again 2
	until_so 60 prints x entries .action --action x

	servers_lose 1 2 3
	servers_new 4 5 6
	until_so 60 cell audit
	cell -q restore mesh.tar
	until_so 60 prints '1:ok 2:ok' outcomes rented
	[ "$(verdict --checkpoint kept)" = intact ]
	[ "$(verdict)" = intact ]
	[[ $(verdict --checkpoint later) == re@(moved|placed)* ]]
	until_so 60 cell health audit
}

commits() { mesh_on "$1" order rent "${EPOCHREALTIME/./}" '' -t 3s; }

@test "each committed change has one entry, while programs, auditors, databases and nodes are killed" {
	local victims=(vault audit celldb audit vault audit celldb consensus audit vault) kill i victim
	servers_new 1 2 3
	vault_build "$to_raft"
	for i in 1 2 3; do
		servers_at $i
		vault_run "${home[i]}"
		"$vault/writers" Rent 2 $((i * 10 ** 9)) $((10 ** 9)) 10 3>&- &
		writers+=($!)
	done
	for ((kill = 0; kill < ${KILLS:-9}; kill++)); do
		i=$((kill % 3 + 1)) victim=${victims[kill % 10]}
		((kill % 25 != 8)) || victim=node
		until_so 60 replicas_runs $i "${victim/node/audit}"
		replicas_kill $i "$victim"
		replicas_revive $i "$victim"
		[ "$victim" != node ] || until_so 60 mesh_on $i cell -q run "${home[i]}/vault"
		until_so 60 commits $i
	done
	kill "${writers[@]}"
	writers=()
	agree() {
		is_drained || return
		cell db scan vault/box --json | jq -r .id | sort >changes
		entries .arguments.id --action rented --outcome ok | sort | cmp - changes
	}
	until_so 100 agree
	(($(wc -l <changes) > kill))
	# A change that is said to have failed is not there.
	[ -z "$(entries .arguments.id --action rented --outcome failed | sort | comm -12 - changes)" ]
	[ "$(verdict)" = intact ]
	echo "# $kill kills, $(wc -l <changes) changes" >&3
}
