#!/usr/bin/env bats
# What belongs to one node follows it to its new server.

load mesh
load "$CELL_TOP/tests/lib/deploy"

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() { mesh_stop; }

@test "a program that is tied to a node runs beside its files, and can be rolled back" {
	servers_new 1 2
	for version in v1 v2; do
		shop_version $version
		cell -q deploy "$shop" --node "${name[2]}"
	done
	shop_label
	cell -q backup --mesh mesh.tar
	servers_lose 1 2
	rm -r "$shop"

	servers_new 3 4 5
	cell -q restore mesh.tar
	[ "$(shop_on 3) $(shop_on 4) $(shop_on 5)" = "0 1 0" ]
	[ "$(cat "${home[4]}"/state/shop/v2-* | wc -c)" = 1 ]
	[ "$(shop_label)" = v2 ]
	mesh_on 5 cell -q rollout undo shop
	[ "$(shop_label)" = v1 ]
	until_so 30 all_healthy
}

@test "the part of the first server makes a node that can be invited" {
	servers_new 1 2
	sed -i "/^\[node\]/a server = ${ip[1]}:7411" "${home[1]}/run/node.conf"
	install -D <(echo precious) "${home[1]}/state/notes/text"
	mesh_on 2 cell -q backup --mesh mesh.tar
	tar -xf mesh.tar "nodes/${name[1]}.tar"

	mesh_up 3
	mesh_down 3
	rm -r "${home[3]}/state" "${home[3]}/run/node.conf"
	run -0 cell restore "nodes/${name[1]}.tar"
	[[ $output == *"this is one node of a mesh's backup"* ]]
	cell -q init --name "${name[3]}"
	mesh_again 3
	servers_join 3 2
	until_so 30 servers_are 3 3
	[ "$(<"${home[3]}/state/notes/text")" = precious ]
}

@test "the largest messages come back, in their order" {
	servers_new 1
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	until_so 30 eval 'cell stream topics | grep -q raft'
	printf '{"id": %d, "text": "%01000000d"}\n' 1 0 2 0 3 0 | cell -q stream publish orders
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell -q restore mesh.tar
	[ "$(cell stream tail orders --json | jq .value.id | xargs)" = "1 2 3" ]
}

@test "a mesh's backup of format 1 is restored" {
	gunzip <"$CELL_TOP/tests/formats/backup-mesh-1/mesh.tar.gz" >mesh.tar
	servers_new 1 2
	cell -q restore mesh.tar
	[ "$(cell consensus get color)" = blue ]
	[ "$(cell db get card 1 --json | jq -r .pin)" = opensesame ]
	[ "$(mesh_on 2 cell db count memo)" = 1 ]
	[[ $(mesh_on 2 cell stream topics --json | jq -c .topics) == *'"messages":2'* ]]
	[[ $(cell secret list) == *word* ]]
}

@test "a mesh's backup of format 1 with an object, and without another, is restored" {
	gunzip <"$CELL_TOP/tests/formats/backup-mesh-1-objects.tar.gz" >mesh.tar
	run -8 cell backup --verify mesh.tar
	[[ $output == *'lacks the bytes of 1 object of album'* ]]
	servers_new 1 2
	cell -q restore mesh.tar
	[ "$(mesh_on 2 cell blob get album/photos cat)" = 'a cat' ]
}
