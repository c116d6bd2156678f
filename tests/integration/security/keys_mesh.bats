#!/usr/bin/env bats
# The keys of personal data on several nodes.
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh
load keys

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	program_stop
	mesh_stop
}

@test "one node becomes three servers, is replaced, and the mesh is restored" {
	servers_new 1
	sealer many shop/customer: "${SUBJECTS:-3000}" >sealed
	hash=$(sealer hash shop ada)
	forget shop/customer:7
	counts="$((${SUBJECTS:-3000} - 1)) whole, 1 forgotten"
	check_is() { cell health --mesh --redundancy 2>&1 | grep -E "^ *keys +$1"; }
	check_is failed
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 100 has_key 3 shop/customer:8
	until_so 100 copies_are 2 3
	until_so 30 servers_vote 2 3
	until_so 30 check_is passing

	servers_lose 1
	prints "$hash" mesh_on 2 sealer hash shop ada
	servers_remove 1 2 3
	mesh_up 4
	servers_join 4 2
	until_so 100 copies_are 4 3
	until_so 60 servers_vote 4 3
	prints "$counts" mesh_on 4 sealer check sealed

	mesh_on 4 cell -q backup --mesh mesh.tar
	[ "$(files_with "$(secret_of "${home[4]}" shop/customer:8)" "$PWD")" = "$(echo "$PWD"/*.keys)" ]
	mesh_on 2 forget shop/customer:8
	mesh_on 2 cell -q backup later.tar
	counts="$((${SUBJECTS:-3000} - 2)) whole, 2 forgotten"
	servers_lose 2 3 4
	servers_new 5 6 7
	cell -q restore mesh.tar
	prints "$counts" mesh_on 7 sealer check sealed
	prints "$hash" mesh_on 6 sealer hash shop ada
}

@test "a node that was away erases the key by itself, and a minority serves nothing" {
	servers_new 1 2 3
	ada=$(sealer seal shop/customer:7 Ada)
	bob=$(sealer seal shop/customer:8 Bob)
	until_so 30 copies_are 1 3
	secret=$(secret_of "${home[1]}" shop/customer:7)
	until_so 30 has_key 3 shop/customer:7
	mesh_kill 3
	run forget shop/customer:7
	[ "$(files_with "$secret" "${home[@]}")" = "${home[3]}/$KEY_FILE" ]

	mesh_kill 1
	mesh_kill 2
	mesh_again 3
	run -1 mesh_on 3 sealer open "$ada"
	[[ $output == 'UNAVAILABLE: '*'1 of 3 nodes answer'* ]]
	run -8 mesh_on 3 cell health security
	mesh_on 3 cell -q security backup --local alone.keys

	mesh_again 2
	until_so 60 prints '' files_with "$secret" "${home[@]}"
	until_so 30 mesh_on 3 is_forgotten "$ada"
	mesh_on 3 opens "$bob" Bob
}

@test "health names the server that the first use waits for" {
	servers_new 1 2 3
	mesh_kill 3
	run -1 mesh_on 1 sealer hash shop ada
	run -8 mesh_on 1 cell health security
	[[ $output == *"start or remove the others; ${name[3]}"* ]]
	servers_remove 3 1 2
	until_so 60 mesh_on 1 sealer hash shop ada
	until_so 30 mesh_on 1 is_healthy
}

@test "a program on a node that is cut off loses a forgotten key" {
	mesh_start_apart 3 'replicas = *'
	servers_at 3
	ada=$(sealer seal shop/customer:7 Ada)
	until_so 30 copies_are 1 3
	program_start
	[ "$(program_ask open "$ada")" = Ada ]
	mesh_around 3 cut
	run mesh_on 1 forget shop/customer:7
	[[ $(program_ask open "$ada") == UNAVAILABLE* ]]
	mesh_around 3 heal
	until_so 60 prints '(forgotten)' program_ask open "$ada"
}

# writer I: seal and hash until it is enough, and note what was acknowledged
writer() {
	local n=0
	until [ -e enough ]; do
		n=$((n + 1))
		sealer many "shop/customer:$n-" 5 | grep ^pii1 >>"sealed$1" || sleep 0.1
		sealer hash "store$n" ada | sed -n "s/^[0-9a-f]*\$/$n &/p" >>"hashes$1"
	done
}

@test "under kills no used key is lost, and all nodes agree on each hash key" {
	servers_new 1 2 3
	until_so 30 copies_are 1 3
	touch sealed{1,2,3}
	for i in 1 2 3; do
		mesh_begin $i writer $i
		writers+=("$begun")
	done
	for ((kills = 0; kills < ${KILLS:-6}; kills++)); do
		victim=$((kills % 3 + 1))
		until_so 90 has_lines sealed$victim $(($(wc -l <sealed$victim) + 15))
		mesh_kill $victim
		mesh_again $victim
	done
	touch enough
	mesh_await "${writers[@]}"
	until_so 60 copies_are 2 3
	mesh_on 1 sealer many shop/last: 5 | cat - sealed? >all
	mesh_kill 1
	prints "$(wc -l <all) whole, 0 forgotten" mesh_on 2 sealer check all
	[ "$(sort hashes? | uniq -d | wc -l)" -gt 2 ]
	[ -z "$(sort -u hashes? | cut -d' ' -f1 | uniq -d)" ]
}

@test "a damaged or lost key file comes back from the other servers" {
	servers_new 1 2 3
	ada=$(sealer seal shop/customer:7 Ada)
	secret=$(secret_of "${home[1]}" shop/customer:7)
	until_so 30 copies_are 1 3
	until_so 30 has_key 3 shop/customer:7
	mesh_down 1
	mesh_down 2
	slot_damage "${home[1]}" 1
	rm "${home[2]}/$KEY_FILE"
	mesh_again 1
	mesh_again 2
	for i in 1 2; do
		until_so 60 prints "$secret" secret_of "${home[i]}" shop/customer:7
		until_so 30 mesh_on $i is_healthy
	done
}

@test "a member gets keys only as a replica, and two hash keys need a choice" {
	servers_new 1
	ada=$(sealer seal shop/customer:7 Ada)
	hash=$(sealer hash shop ada)
	mesh_up 2
	own=$(sealer seal blog/author:1 Eve)
	sealer hash shop ada
	mesh_join 2
	mesh_wait 2
	run -1 mesh_on 2 sealer open "$ada"

	mesh_replicas 2 1
	is_refused() { [[ $(mesh_on 2 sealer open "$ada") == *"add ${name[2]} to \"replicas =\""* ]]; }
	until_so 30 is_refused
	mesh_replicas 1 2
	until_so 30 mesh_on 2 opens "$ada" Ada
	until_so 30 mesh_on 1 opens "$own" Eve
	run -1 mesh_on 2 sealer hash shop ada
	[[ $output == *'cell security accept'* ]]
	mesh_on 1 cell -q security accept
	until_so 30 prints "$hash" mesh_on 2 sealer hash shop ada

	bob=$(mesh_on 2 sealer seal shop/customer:8 Bob)
	mesh_kill 2
	mesh_on 1 opens "$bob" Bob
}
