#!/usr/bin/env bats
# Owners set up NAT traversal. The nodes are on loopback, with no NAT between them.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

# up I: node I, with only a gateway
up() {
	ip[$1]=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).$1 name[$1]=node$1-$$
	export CELL_GATEWAY_LISTEN=${ip[$1]}:7411
	NODE_NAME=${name[$1]} node_start "gateway = gateway"
	home[$1]=$dir cores[$1]=$core addresses[$1]=CELL_GATEWAY_LISTEN=$CELL_GATEWAY_LISTEN
	until_so 20 says "$1" '.addresses[]' "${ip[$1]}:7411"
}

# says I FILTER TEXT: jq makes TEXT of node I's `cell gateway --json`
says() { [ "$(mesh_on "$1" cell gateway --json 2>/dev/null | jq -rc "$2")" = "$3" ]; }

# fails STATUS TEXT ARGUMENT...: `cell gateway` on node 1 ends so, and says TEXT
fails() {
	run mesh_on 1 cell gateway "${@:3}"
	[ "$status" -eq "$1" ] && [[ "$output" = *"$2"* ]] || { echo "$status: $output"; return 1; }
}

@test "a rendezvous and the options last over a restart, and strangers are served only if the owner says so" {
	up 1
	up 2
	options='.nat | [.keep_alive_ms, .introduce, .relay, .relay_rate, .relay_circuits]'
	says 2 "$options" '[15000,"members","nobody",1048576,64]'
	key=$(mesh_on 1 cell gateway --json | jq -r .key)
	mesh_on 2 cell gateway nat --keep-alive 200ms --relay members --relay-rate 64K --relay-circuits 3
	mesh_on 2 cell gateway rendezvous add "$key" "${ip[1]}"
	until_so 20 says 2 '.nat.rendezvous[].problem' "does not serve this node"
	mesh_on 2 cell gateway | grep -qx "observed   not: rendezvous ${ip[1]}:7411 does not serve this node"
	mesh_on 1 cell gateway nat --introduce anyone | grep -q '^introduce  *anyone'
	until_so 20 says 2 '.observed[]' "${ip[2]}:7411"
	mesh_on 1 cell gateway | grep -qx "serves     1 registered node, 0 relay circuits"

	# The address to listen at came from the environment, and is not kept with them.
	[ "$(grep -c '^listen' "${home[2]}/state/gateway/gateway.conf")" -eq 0 ]
	mesh_down 2
	mesh_again 2
	until_so 20 says 2 '.observed[]' "${ip[2]}:7411"
	says 2 "$options" '[200,"members","members",65536,3]'
	says 2 '.addresses | join(" ")' "${ip[2]}:7411 via:${ip[1]}:7411"
	mesh_on 2 cell gateway rendezvous | grep -qE "^$key +${ip[1]}:7411 +${ip[2]}:7411 +registered$"

	[ "$(mesh_on 2 cell gateway rendezvous remove "$key" --json)" = "[]" ]
	says 2 '.addresses + .observed | join(" ")' "${ip[2]}:7411"
}

@test "wrong settings are refused by name, and change nothing" {
	up 1
	key=ed25519:$(printf 'A%.0s' {1..43})
	before=$(mesh_on 1 cell gateway --json)
	fails 2 "keep-alive must be a time from 100ms to 25s" nat --keep-alive 0s --relay anyone
	fails 2 "relay-rate must be a size from 64K to 1G" nat --relay-rate 0
	fails 2 "--relay-circuits: 5000 is not between 1 and 1024" nat --relay-circuits 5000
	fails 2 "--relay" nat --relay yes
	fails 2 "add needs a NODE" rendezvous add
	fails 3 "no node of this mesh is called 'hub'" rendezvous add hub
	fails 2 "'ed25519:short' is not a key" rendezvous add ed25519:short "${ip[1]}"
	fails 2 "no address of $key is known" rendezvous add "$key"
	fails 2 "is not an address that other nodes can use" rendezvous add "$key" "${ip[1]}:0"
	fails 2 "cannot be its own rendezvous" rendezvous add "${name[1]}"
	fails 3 "is not a rendezvous of this node" rendezvous remove "$key"
	[ "$(mesh_on 1 cell gateway --json)" = "$before" ]
}

@test "a rendezvous that is given by name is kept by its address, and the command says so" {
	unshare --mount true 2>/dev/null || skip "a file /etc/hosts of one's own needs root"
	up 1
	up 2
	key=$(mesh_on 1 cell gateway --json | jq -r .key)
	echo "${ip[1]} hub.test" >"$BATS_TEST_TMPDIR/hosts"
	echo 'hosts: files' >"$BATS_TEST_TMPDIR/nsswitch.conf"
	run mesh_on 2 unshare --mount sh -ec 'for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file"; done
		cell gateway rendezvous add "$1" hub.test' "$BATS_TEST_TMPDIR" "$key"
	[[ $output == *"keeps the address ${ip[1]}:7411, not the name"* ]]
	run mesh_on 2 cell gateway rendezvous add "$key" "${ip[1]}"
	[[ $status == 0 && $output != *"not the name"* ]]
}
