#!/usr/bin/env bats
# Export and forget on three servers. Members are replicated, and each node has its own visits.
# shellcheck disable=SC2154 # the helpers set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

load club
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

# The note of a visit is the address too, with a hash.
setup_file() {
	club_build 's/db::table,/db::table(replicate = "raft"),/
		s/]] const char \*note/, db::unique&/
		s/\.note = ".*"/.note = in->email/'
}
teardown_file() { node_stop; }
setup() { skip_if_sanitized; }
teardown() { mesh_stop; }

all_faces() { echo $(($(mesh_on 1 faces "$1") + $(mesh_on 2 faces "$1") + $(mesh_on 3 faces "$1"))); }

@test "a forget reaches the rows and files of a server that was away" {
	servers_start 3
	mesh_on 3 club_run
	mesh_on 3 join 7 ada
	mesh_on 3 join 8 bob
	[ "$(held 7 'table club/member' email)" = ada@example.org ]
	[ "$(held 7 'table club/visit' note)" = ada@example.org ]

	club_run
	mesh_kill 3
	until_so 60 cell db count club/member
	run -4 cell security export club/member:7
	until_so 60 club Show member:7
	[[ $(club Show member:7) == *ada@*"${name[3]}: this server does not answer"* ]]
	run -4 cell security forget --yes club/member:7
	[[ $output == *'Not finished:'*"${name[3]}"* ]]
	run -8 cell health security
	run -0 mesh_on 2 cell security export --partial club/member:7
	[[ $output == *'is forgotten'*"missing: ${name[3]}"*'email: null'* ]]
	[ "$(mesh_on 3 faces ada)" = 1 ]

	mesh_again 3
	servers_at 1
	until_so 90 prints 0 unfinished
	[ "$(all_faces ada)" = 0 ]
	mesh_on 3 club_run
	mesh_on 3 enrol 9 ada
	until_so 60 cell health security

	(($(all_faces bob) >= 2))
	mesh_on 2 cell security forget --yes club/member:8
	[ "$(all_faces bob)" = 0 ]
	mesh_on 3 enrol 10 bob
}
