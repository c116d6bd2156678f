#!/usr/bin/env bats
# Nodes behind NAT. Node 1 is on the internet, and is the rendezvous of the others.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/nat"

setup() {
	nat_internet
	nat_node 1
}

teardown() {
	local i
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || for i in "${!home[@]}"; do
		mesh_on "$i" cell gateway || true
	done
	nat_stop
}

# member I R: node I starts behind router R, and joins node 1
member() {
	nat_node "$1" "$2"
	until_so 20 mesh_join "$1"
}

# registers I: node I makes node 1 its rendezvous
registers() {
	mesh_on "$1" cell -q gateway rendezvous add "${name[1]}"
	until_so 20 nat_says "$1" '.observed | length' 1
}

# knows I J: node I has heard of node J's rendezvous
knows() {
	mesh_on "$1" cell gateway trust --json |
		jq -e ".[] | select(.node == \"${name[$2]}\") | .addresses[-1] == \"via:10.77.0.1:7411\"" >/dev/null
}

# hail I J: node I calls the greeter of node J
hail() { mesh_on "$1" cell call "greeter@${name[$2]}" greet '{"name": "Ada"}' | grep -q "Hello, Ada!"; }

# goes I J TEXT: the link of node I to node J has this path and address
goes() {
	nat_says "$1" "[.links[] | select(.node == \"${name[$2]}\") | .path + \" \" + .address] | unique[]" "$3"
}

@test "routers that keep ports: a hole is punched, and found again when an address changes" {
	nat_router 1 kept
	nat_router 2 kept
	member 2 1
	member 3 2
	# The link leaves from the listening socket.
	until_so 20 goes 1 3 "direct 10.77.0.102:7411"
	# Node 2 goes on with a socket for both families, if the kernel has them.
	[ ! -e /proc/net/if_inet6 ] || mesh_on 2 cell call gateway listen '{"address": "[::]:7411"}'
	registers 3
	mesh_on 3 cell gateway | grep -qx "observed   10.77.0.102:7411, by rendezvous ${name[1]}"
	until_so 20 knows 2 3
	until_so 20 hail 2 3
	goes 2 3 "punched 10.77.0.102:7411"
	goes 3 2 "punched 10.77.0.101:7411"
	mesh_on 2 cell gateway | grep -qE "^${name[3]} +quic +10.77.0.102:7411 .* punched$"
	nat_says 1 '.nat | [.registered, .circuits, .relayed_bytes] | join(" ")' "1 0 0"

	# Only a keep-alive can tell the new address.
	mesh_on 3 cell gateway nat --keep-alive 200ms
	mesh_down 2
	nat_readdress 2 112
	until_so 20 nat_says 3 '.observed[]' 10.77.0.112:7411
	mesh_again 2
	until_so 20 hail 2 3
	goes 2 3 "punched 10.77.0.112:7411"
}

@test "routers with random ports: there is no link until a gateway is willing to relay" {
	nat_router 1 random
	nat_router 2 random
	member 2 1
	member 3 2
	registers 3
	until_so 20 knows 2 3
	refused() {
		! hail 2 3 2>"$dir/why" &&
			grep -q "hole punching to 10.77.0.102:[0-9]* failed, and rendezvous 10.77.0.1:7411 does not relay" "$dir/why"
	}
	until_so 20 refused
	mesh_on 1 cell gateway nat --relay members --relay-rate 64K
	until_so 20 hail 2 3
	goes 2 3 "relayed 10.77.0.1:7411"
	goes 3 2 "relayed 10.77.0.1:7411"
	# More than the relay passes at once: the stream slows down, and arrives whole.
	mesh_on 2 cell call "greeter@${name[3]}" greet-many "{\"name\": \"$(printf %0250d 0)\", \"count\": 250}" >"$dir/many"
	[ "$(wc -l <"$dir/many")" -eq 250 ]
	nat_says 1 '.nat.circuits > 0 and .nat.relayed_bytes > 62500' true

	mesh_on 1 cell gateway nat --relay nobody
	nat_says 1 .nat.circuits 0
}

@test "two nodes behind one router link within their network" {
	nat_router 1 kept
	mesh_on 1 cell gateway nat --introduce anyone
	nat_node 2 1
	nat_node 3 1
	key=$(mesh_on 1 cell gateway --json | jq -r .key)
	for i in 2 3; do
		mesh_on "$i" cell gateway rendezvous add "$key" 10.77.0.1
		until_so 20 nat_says "$i" '.observed[] | split(":")[0]' 10.77.0.101
	done
	# Node 2 is given only the rendezvous, which knows the local address.
	joins() { mesh_on 2 cell join via:10.77.0.1 "$(mesh_on 3 cell gateway invite --json | jq -r .token)"; }
	until_so 20 joins
	until_so 20 hail 2 3
	goes 2 3 "direct 192.168.1.3:7411"
	goes 3 2 "direct 192.168.1.2:7411"
}

@test "a node behind NAT is reached by its guest, and by its rendezvous" {
	nat_router 1 kept
	nat_router 2 kept
	member 2 1
	registers 2
	[[ "$(mesh_on 2 cell gateway invite)" = "cell join 192.168.1.2:7411 "*" via:10.77.0.1:7411" ]]
	NAT_DEFAULT_LISTEN=yes nat_node 3 2
	run ! mesh_on 3 cell gateway rendezvous add "$(mesh_on 1 cell gateway --json | jq -r .key)" 10.77.0.1
	[[ "$output" = *"cannot reach 10.77.0.1:7411 from there: run \`cell gateway listen 0.0.0.0\` first"* ]]
	until_so 20 mesh_join 3 2
	until_so 20 hail 3 2
	goes 3 2 "punched 10.77.0.101:7411"

	# The registration comes back after a restart, and nothing else makes a link.
	until_so 20 knows 1 2
	mesh_down 2
	mesh_again 2
	until_so 20 nat_says 2 '.observed | length' 1
	until_so 20 hail 1 2
	goes 1 2 "punched 10.77.0.101:7411"
}

@test "two meshes behind NAT meet at a rendezvous that belongs to neither" {
	cells=$BATS_TEST_TMPDIR/cells
	install -D -t "$cells" "$CELL_BUILD/cells/greeter/greeter"
	printf '%s\n' '[cell]' 'name = tax' 'exec = greeter' '[serves]' 'remote = mesh:beta/*' >"$cells/tax.cell"
	mesh_on 1 cell gateway nat --introduce anyone
	mesh_on 1 cell -q dht bootstrap --listen 10.77.0.1:7500
	for i in 2 3; do
		nat_router "$i" kept
		nat_node "$i" "$i" "resolver = nucleus" "spawn = nucleus" "cells = $cells:$CELL_BUILD/cells"
		until_so 20 mesh_on "$i" cell -q dht bootstrap 10.77.0.1:7500 --listen 0.0.0.0:7500
	done
	mesh_on 2 cell gateway rendezvous add "$(mesh_on 1 cell gateway --json | jq -r .key)" 10.77.0.1
	mesh_on 2 cell mesh create
	mesh_on 3 cell mesh create
	mesh_on 2 cell -q mesh accept "$(mesh_on 3 cell mesh key)" as beta
	mesh_on 3 cell -q mesh accept "$(mesh_on 2 cell mesh key)" as acme
	until_so 30 mesh_on 3 cell call tax@mesh:acme greet '{"name": "Ada"}'
	nat_says 3 '[.links[] | .node + " " + .path] | unique[]' "mesh:acme punched"
	nat_says 2 '[.links[] | .node + " " + .path] | unique[]' "mesh:beta punched"
}
