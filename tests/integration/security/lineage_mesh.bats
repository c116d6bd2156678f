#!/usr/bin/env bats
# All servers share one lineage of keys, and a copy's forget does not reach them.
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh
load keys

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

count() { echo $#; }
lineage() { cell security keys --json | jq -r .lineage; }
health_says() { [[ $(cell health security) == *"$1"* ]]; }

@test "three restored servers write one new key file, and --same-mesh continues it" {
	servers_new 1
	ada=$(sealer seal shop/customer:7 Ada)
	cell -q backup --mesh --keep 1 saves
	b2sum saves/* >sums
	servers_lose 1

	servers_new 2 3 4
	cell -q restore saves/*.tar
	forget shop/customer:7
	mesh_on 3 cell -q backup saves/node.tar
	mesh_on 4 cell -q backup --mesh --keep 1 --without "@${name[2]}" --without "@${name[3]}" saves
	b2sum -c sums
	prints 2 count saves/*.keys
	word=$(<"${home[4]}/state/backup.shipped/copy")
	servers_lose 2 3 4

	servers_new 5
	run -0 cell restore --same-mesh "saves/${name[4]}.$word.mesh"-*.tar
	# This mesh has never had one.
	[[ $output != *'mesh key'* ]]
	is_forgotten "$ada"
	cell -q backup --mesh --keep 1 saves
	b2sum -c sums
	prints 2 count saves/*.keys
	ls "saves/${name[5]}.$word.mesh"-*.tar
}

@test "a copy that joins the original brings no forget unasked, and takes its lineage" {
	servers_new 1
	ada=$(sealer seal shop/customer:7 Ada)
	cell -q backup node.tar
	mesh_up 2
	mesh_down 2
	rm -r "${home[2]}/state"
	mesh_on 2 cell -q restore --statedir "${home[2]}/state" node.tar
	mesh_again 2
	mesh_on 2 forget shop/customer:7
	mesh_join 2
	mesh_wait 2
	mesh_replicas 2 1
	mesh_replicas 1 2
	is_refused() { ! mesh_on 1 cell security keys; }
	until_so 30 is_refused
	until_so 30 mesh_on 1 health_says 'restored copy that has forgotten shop/customer:7'
	mesh_on 1 opens "$ada" Ada

	mesh_on 2 cell -q security backup --local copy.keys
	mesh_on 1 cell -q security restore --forget copy.keys
	until_so 60 prints 0 mesh_on 2 lineage
	prints 0 mesh_on 1 lineage
	until_so 30 mesh_on 1 is_healthy
}

@test "a restored mesh without keys begins a lineage if it has a database server" {
	servers_new 1
	mkdir "${home[1]}/state/postgres"
	touch "${home[1]}/state/postgres/used"
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell -q restore mesh.tar
	[ "$(lineage)" -gt 0 ]
}
