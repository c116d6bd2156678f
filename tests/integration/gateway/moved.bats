#!/usr/bin/env bats
# The owner tells a gateway where a member listens now.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

@test "trust add with a new address dials that one" {
	mesh_start 2
	key=$(mesh_on 2 cell gateway --json | jq -r .key)
	mesh_down 1
	mesh_down 2
	for i in 1 2; do
		addresses[i]=${addresses[i]/:7411/:7412}
		mesh_again $i
	done
	until_so 30 eval "mesh_on 1 cell gateway --json | jq -e '.unreached[0]'"
	[ "$(mesh_on 1 cell gateway trust add "${name[2]}" "$key" "${ip[2]}:7412" --json |
		jq -r '.addresses[0]')" = "${ip[2]}:7412" ]
	mesh_wait 2
}
