#!/usr/bin/env bats
# cell mesh: a mesh's key, the meshes that it accepts, and how its members follow.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

# The keys in federation-1/federation.
own=ed25519:zswVB9wd3XKVlRwpCIjwla25BE0bc9aW5t8GXWg71Pw
acme=ed25519:2tvRhKLVJvHr3VwG_a2TWbIodZtNf3nWZon6JUqthUY

# shows I FILTER VALUE: jq finds VALUE in the `cell mesh` of node I
shows() { [ "$(mesh_on "$1" cell mesh --json 2>/dev/null | jq -r "$2")" = "$3" ]; }
is_private() { shows "$1" '.key == ""' true; }

@test "an owner creates a key, and accepts, renames and revokes a mesh" {
	mesh_up 1
	run -0 cell mesh
	[[ $output == *"private"* ]]
	run ! cell mesh accept "$acme" as acme
	[[ $output == *"cell mesh create"* ]]
	run ! cell call tax@mesh:acme greet
	[[ $output == *"NOT_FOUND"*"no mesh is accepted as 'acme'"* ]]
	run ! cell call tax@mesh:Acme greet
	[[ $output == *"INVALID_ARGUMENT"*"'mesh:Acme' is not mesh:NAME"* ]]
	run ! cell discover gpu:fast
	[ -z "$(node_pids dht)" ]
	[ ! -e "${home[1]}/state/gateway/federation" ]

	run ! cell mesh create --valid 25h
	[[ $output == *"2 s to 24 h"* ]]
	key=$(cell mesh create)
	[ "$(cell mesh key)" = "$key" ]
	shows 1 '.expires_ms / 1000 - now | . > 23 * 3600 and . <= 24 * 3600' true
	[ "$(stat -c %a "${home[1]}/state/gateway/federation")" = 600 ]
	run ! cell mesh create
	[[ $output == *"has a key"* ]]
	run ! cell mesh accept "$key" as self
	[[ $output == *"own key"* ]]
	run ! cell mesh accept nonsense as acme
	[[ $output == *"'nonsense' is not a key"* ]]

	cell mesh accept "$acme" as acme
	cell mesh accept "$acme" as acme
	cell mesh rename acme beta
	[ "$(cell mesh list --json | jq -r '.[] | .name + " " + .key')" = "beta $acme" ]
	run ! cell mesh revoke acme
	[[ $output == *"no mesh is accepted as 'acme'"* ]]
	run ! cell mesh delete
	[[ $output == *"--force"* ]]
	cell mesh revoke beta
	cell mesh delete
	run ! cell mesh key
}

@test "a file of version 1 is read, and members follow its holder" {
	mesh_up 1
	until_so 20 is_private 1
	mesh_down 1
	install -m 600 "$CELL_TOP/tests/formats/federation-1/federation" "${home[1]}/state/gateway"
	chown --reference="${home[1]}/state/gateway" "${home[1]}/state/gateway/federation"
	mesh_again 1
	mesh_up 2
	mesh_join 2
	until_so 20 shows 2 '[.key, .holder, .accepted[].name] | join(" ")' "$own ${name[1]} acme"
	run ! mesh_on 2 cell mesh revoke acme
	[[ $output == *"node ${name[1]} holds"* ]]
	run ! grep -q secret "${home[2]}/state/gateway/federation"

	# It misses the deletion, and hears of it when it is back.
	until_so 20 grep -q acme "${home[2]}/state/gateway/federation"
	mesh_down 2
	mesh_on 1 cell mesh delete --force
	mesh_again 2
	until_so 20 is_private 2

	key=$(mesh_on 1 cell mesh create)
	until_so 20 shows 2 .key "$key"
	mesh_on 2 cell gateway leave
	is_private 2
}
