#!/usr/bin/env bats
# The node's key is an empty file.
# shellcheck disable=SC2154 # the helpers set $home and $name

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

teardown() { mesh_stop; }

is_advised() { [[ $(mesh_on "$1" cell health) == *'remove it and the file members'* ]]; }

# key_empty I
key_empty() {
	key=${home[$1]}/state/gateway/key
	until_so 20 test -s "$key"
	mesh_down "$1"
	: >"$key"
}

@test "a key that has signed nothing is replaced" {
	mesh_up 1
	key_empty 1
	rm -f "${key%/*}/members"
	mesh_again 1
	until_so 20 mesh_on 1 cell health
	[ -s "$key" ]
}

@test "a member gets advice, which works" {
	mesh_start 2
	key_empty 2
	mesh_again 2
	until_so 20 is_advised 2
	mesh_down 2
	rm "$key" "${key%/*}/members"
	mesh_again 2
	until_so 30 mesh_on 2 cell gateway trust
	mesh_on 1 cell gateway trust remove "${name[2]}"
	mesh_join 2 1
	mesh_down 2
	mesh_again 2
	mesh_wait 2
}

@test "the advice works for a lone server" {
	servers_start 1
	key_empty 1
	mesh_again 1
	until_so 20 is_advised 1
	mesh_down 1
	rm "$key" "${key%/*}/members"
	mesh_again 1
	cell -q init --server "${ip[1]}"
	mesh_down 1
	mesh_again 1
	until_so 30 servers_are 1 1
	until_so 30 servers_vote 1 1
	until_so 30 cell health
}
