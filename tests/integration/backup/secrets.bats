#!/usr/bin/env bats
# A restored mesh may run a program away from a secret that is not shared.
# shellcheck disable=SC2154 # the libraries set them

load mesh

teardown() { mesh_stop; }

has_secret() { mesh_on "$1" cell secret list | grep -q "$2"; }

@test "a restore names the command that shares a secret" {
	cd "$BATS_TEST_TMPDIR"
	mesh_up 1
	cell -q secret set early --cell shop <<<sesame
	cell -q init --server "${ip[1]}"
	until_so 30 servers_vote 1 1
	cell -q backup --mesh mesh.tar
	servers_lose 1

	servers_new 2 3
	run -0 cell -q restore mesh.tar
	[[ $output == *"run on ${name[2]}: cell secret share early"* ]]
	run -1 has_secret 3 early
	mesh_on 2 cell secret share early
	until_so 30 has_secret 3 early
}
