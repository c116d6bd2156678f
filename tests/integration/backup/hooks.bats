#!/usr/bin/env bats
# What the hooks of celldb and stream save of a mesh, and what they keep a restore from replacing.

load mesh

setup() {
	cd "$BATS_TEST_TMPDIR"
	gunzip <"$CELL_TOP/tests/formats/backup-mesh-1/mesh.tar.gz" >old.tar
	servers_new 1 2
}
teardown() { mesh_stop; }

# snapshots FILE I: those in the part of node I, in their order
snapshots() { tar -xOf "$1" "nodes/${name[$2]}.tar" | tar -t | sed -n 's,^online/,,p' | xargs; }

@test "a restore refuses servers that have topics" {
	cell call stream declare '{"name": "mine"}'
	run -7 cell restore old.tar
	[[ $output == *"${name[1]} has topics already"* ]]
	[[ $(cell stream topics) == *mine* ]]
}

@test "a restore refuses servers that have rows" {
	cell -q restore old.tar
	cell -q db put card id=1 pin=newer
	run -7 cell restore old.tar
	[[ $output == *"${name[1]} has rows in "* ]]
	[ "$(cell db get card 1 --json | jq -r .pin)" = newer ]
}

@test "one server saves the topics, each its tables, and --without leaves out either" {
	cell -q restore old.tar
	cell -q backup --mesh all.tar
	[ "$(snapshots all.tar 1)" = 'topics celldb celldb.keys consensus' ]
	[ "$(snapshots all.tar 2)" = 'celldb celldb.keys' ]
	cell -q backup --mesh --without stream tables.tar
	[ "$(snapshots tables.tar 1)" = 'celldb celldb.keys consensus' ]
	cell -q backup --mesh --without celldb topics.tar
	[ "$(snapshots topics.tar 1)" = 'topics consensus' ]
	[ -z "$(snapshots topics.tar 2)" ]
}

@test "a cell that cannot be saved is named, and no file is left" {
	cell -q restore old.tar
	for cell in celldb stream; do
		mesh_on 2 cell -q disable $cell
		run ! cell backup --mesh mesh.tar
		[[ $output == *"\`--without $cell\` saves the rest"* ]]
		[ ! -e mesh.tar ]
		mesh_on 2 cell -q enable $cell
	done
}

@test "another node's celldb does not stand in for a disabled one" {
	cell -q restore old.tar
	mkdir -p "${home[2]}/run/celldb.cell.d"
	printf '[serves]\nremote = */*\n' >"${home[2]}/run/celldb.cell.d/serves.conf"
	mesh_on 2 cell -q retire celldb
	mesh_on 2 cell -q run celldb
	cell -q disable celldb
	run -4 cell backup node.tar
	[[ $output == *"celldb is disabled on ${name[1]}; \`cell enable celldb\`"* ]]
	[ ! -e node.tar ]
	cell -q enable celldb
	cell -q backup node.tar
}

@test "another node's stream does not stand in for a disabled one" {
	cell -q restore old.tar
	mkdir -p "${home[2]}/run/stream.cell.d"
	printf '[serves]\nremote = */*\n' >"${home[2]}/run/stream.cell.d/serves.conf"
	mesh_on 2 cell -q retire stream
	mesh_on 2 cell -q run stream
	cell -q disable stream
	run ! cell backup --mesh mesh.tar
	[[ $output == *"stream is disabled on ${name[1]}; \`cell enable stream\`"* ]]
	[ ! -e mesh.tar ]
	cell -q enable stream
	cell -q backup --mesh mesh.tar
}
