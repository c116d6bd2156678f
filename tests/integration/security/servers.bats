#!/usr/bin/env bats
# What one server learns must hold on the others at once.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/integration/backup/mesh"

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

users() { cell auth users --json | jq -r '.users[].name' | xargs; }

@test "an account in another server's local tables is gone when the command answers" {
	mesh_up 1
	cell -q init --server "${ip[1]}"
	mesh_up 2
	for user in ada bob cy; do cell -q auth add --no-password $user; done
	sealer seal shop/customer:ada street
	servers_join 2 1
	until_so 30 servers_are 1 2
	until_so 30 servers_are 2 2
	servers_at 1
	until_so 60 cell security forget --yes --account shop/customer:ada
	[ "$(mesh_on 2 users)" = 'bob cy' ]

	# The keys of another node say that bob is forgotten.
	mesh_up 3
	servers_at 1
	mesh_on 3 cell -q auth add --no-password bob
	mesh_on 3 cell security forget --yes auth/user:bob
	mesh_on 3 cell -q security backup later.keys
	cell security restore --forget later.keys
	[ "$(mesh_on 2 users)" = cy ]
}

@test "a forget warns of a member that is no server, and its advice works there" {
	mesh_up 1
	cell -q init --server "${ip[1]}"
	mesh_up 2
	cell -q auth add --no-password ada
	mesh_join 2
	until_so 30 mesh_sees 1 2
	servers_at 1
	until_so 60 cell -q auth add --no-password ada
	cell -q security forget --yes --json auth/user:ada >report 2>said
	[ "$(jq -r '.not_asked[]' report)" = "${name[2]}" ]
	[[ $(<said) == *"warning: ${name[2]}"*'cell security forget auth/user:ada' ]]
	[ "$(mesh_on 2 users)" = ada ]
	mesh_on 2 cell security forget --yes auth/user:ada
	[ -z "$(mesh_on 2 users)" ]
}

@test "all servers share the list of key files with versions" {
	listed() { cell security versions --json | jq -r '.files[].url'; }
	servers_new 1 2
	until_so 60 listed
	cell security versions --add https://s3.example.org/personal-1.keys
	[ "$(mesh_on 2 listed)" = https://s3.example.org/personal-1.keys ]
	mesh_on 2 cell security versions --deleted
	[ -z "$(listed)" ]

	cell security versions --add https://s3.example.org/personal-2.keys
	mesh_kill 1
	servers_at 2
	run -4 cell security versions --deleted
	[[ $output == *"${name[1]}"* ]]
}
