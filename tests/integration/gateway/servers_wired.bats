#!/usr/bin/env bats
# Empty machines become servers by the lines of cell-servers(7), and outlast the first of them.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/deploy"

setup() { mesh_switch; }

teardown() {
	local i
	for i in "${!home[@]}"; do
		mesh_on "$i" cell -q down --force --drain 100ms || true
		rm -rf "${home[i]}"
	done
	mesh_stop
}

# machine_new I: it has an address and a host name, and nothing else
machine_new() {
	mesh_wire "$1"
	unset CELL_GATEWAY_LISTEN
	name[$1]=node$1-$$
	home[$1]=$(mktemp -d "${TMPDIR:-/tmp}/cell-node.XXXXXX")
	chmod 755 "${home[$1]}"
}

# shell I: a shell on that machine, which reads standard input as after ssh
shell() {
	# shellcheck disable=SC2086 # a command
	mesh_on "$1" ${wired[$1]} unshare --uts sh -c "hostname ${name[$1]} && exec sh" 3>&-
}

# machine_lose I
machine_lose() {
	mesh_unplug "$1"
	mesh_on "$1" cell -q down --force --drain 100ms
}

secret_is() { [ "$(mesh_on "$1" cell call secret get '{"name": "key"}' | jq -r .value | base64 -d)" = "$2" ]; }
has_bundles() { [ "$(mesh_on "$1" cell registry bundles --json | grep -o '"hash"' | wc -l)" -eq "$2" ]; }
runs_shop() { [ "$(shop_on "$1")" -gt 0 ]; }

@test "three machines become servers; the first is lost, and a new one takes its place" {
	for i in 1 2 3 4; do
		machine_new $i
	done
	shell 1 <<<"cell init --server 10.77.0.1 && cell up"
	for i in 2 3; do
		mesh_on 1 cell gateway invite --server | shell $i
	done
	until_so 30 servers_vote 1 3
	mesh_wait 3
	[ "$(mesh_on 3 cell gateway --json | jq -r '.addresses[]')" = 10.77.0.3:7411 ]

	servers_at 1
	cell secret set key --cell shop <<<first
	shop_version one
	cell deploy "$shop"
	shop_version two
	cell deploy "$shop" --wait 100ms
	rm -r "$shop"
	for i in 1 2 3; do
		until_so 10 has_bundles $i 2
	done
	cell scale shop 0
	cell health --mesh

	machine_lose 1
	servers_at 2
	until_so 20 cell consensus put a b
	servers_remove 1 2 3
	cell gateway invite --server | shell 4
	until_so 30 servers_vote 4 3
	until_so 10 secret_is 4 first

	servers_at 4
	until_so 30 cell scale shop 3
	until_so 30 runs_shop 4
	[ "$(shop_label)" = two ]
	cell rollout undo shop
	[ "$(shop_label)" = one ]
	cell secret set key <<<second
	secret_is 2 second
	secret_is 3 second
	until_so 20 cell health --mesh
}

@test "two plain members on loopback are warned of, and unhealthy until one listens" {
	for i in 1 2 3; do
		machine_new $i
		shell $i <<<"cell up -q"
	done
	mesh_on 1 cell gateway listen 0.0.0.0
	for n in 2 3; do
		run -0 shell $n < <(mesh_on 1 cell gateway invite)
		[[ $output == *"warning: ${name[n]} listens at 127.0.0.1:7411 only"* ]]
	done
	advice=${output##*run: }
	until_so 20 eval '! mesh_on 3 cell health gateway'
	run -8 mesh_on 3 cell health gateway
	[[ $output == *"both listen on loopback only"* ]]
	shell 3 <<<"${advice%%$'\n'*}"
	mesh_on 3 cell health gateway
	until_so 20 mesh_on 2 cell health gateway
}
