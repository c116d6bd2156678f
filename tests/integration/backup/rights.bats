#!/usr/bin/env bats
# Who may take a node's state, and what the backup and the restore of a mesh refuse.

load mesh

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() { mesh_stop; }

# ask I J: node I asks node J for its part in a backup
ask() { mesh_on "$1" cell call "backup@${name[$2]}" Session <<<'{"line": "{\"step\": \"save\"}"}'; }
nodes_of() { cell -q backup --verify --json "$1" | jq -r '[.nodes[].node] | join(" ")'; }

@test "only servers give their state, and only to the owners of servers" {
	conf[1]="observers = node3-$$"$'\n'"deployers = node3-$$"
	conf[3]="observers = node1-$$"$'\n'"deployers = node1-$$"
	servers_new 1 2
	mesh_up 3
	mesh_join 3
	mesh_wait 3
	servers_at 1

	[[ $(ask 2 1) == *is_member* ]]
	for pair in "3 1" "3 2" "1 3"; do
		# shellcheck disable=SC2086 # two numbers
		run ! ask $pair
		[[ $output == *PERMISSION_DENIED* ]]
	done
	# Its connection alone would have started a process without a sandbox.
	[ -z "$(mesh_on 2 node_pids backup)" ]
	for call in GetSchedule GetMeshSchedule SetSchedule; do
		run ! mesh_on 2 cell call "backup@${name[1]}" $call '{}'
		[[ $output == *"only the node's owner"* ]]
	done
	run -1 mesh_on 3 cell backup --mesh mesh.tar
	[[ $output == *"this node is no server"* ]]

	# An observer sees the calls of a backup, but not what they carry.
	cell -q run celldb
	mesh_begin 3 cell spy "celldb@${name[1]}" >spied 2>&1
	until_so 30 eval "cell -q db tables && grep -q list_tables spied"
	run -0 cell backup --mesh mesh.tar
	until_so 30 grep -qF '{"keys":"(secret)"}' spied
	[[ $output == *"warning: ${name[3]} is no server"* ]]
	[ "$(nodes_of mesh.tar)" = "${name[1]} ${name[2]}" ]
	[ "$(stat -c %a mesh.tar)" = 600 ]
}

@test "a server that is down fails a backup with --force, and too few new ones fail the restore" {
	servers_new 1 2 3
	cell -q consensus put color blue
	mesh_down 3
	run ! cell backup --mesh --force mesh.tar
	[[ $output == *"\`--without @${name[3]}\` saves the rest"* ]]
	[ ! -e mesh.tar ]
	run -3 cell backup --mesh --without "@${name[3]}" --without cach mesh.tar
	cell -q backup --mesh --without "@${name[3]}" mesh.tar
	mesh_again 3
	servers_lose 1 2 3

	servers_new 4
	run -1 cell restore mesh.tar
	[[ $output == *"the backup has 2 nodes, and this mesh 1 server"* ]]
	run -2 cell restore --without "@${name[1]}" mesh.tar
	cell -q health
	cell -q restore --without "@${name[2]}" mesh.tar
	[ "$(cell consensus get color)" = blue ]
	until_so 30 all_healthy
}
