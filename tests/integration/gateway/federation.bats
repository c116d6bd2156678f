#!/usr/bin/env bats
# Calls between meshes that share only a DHT.

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/clock"

setup() {
	cells=$(mktemp -d "${TMPDIR:-/tmp}/cell-cells.XXXXXX")
	chmod 755 "$cells"
	cp "$CELL_BUILD/cells/greeter/greeter" "$CELL_BUILD/bin/cell-call" "$cells"
	printf '%s\n' '[cell]' 'name = tax' 'exec = greeter' 'capabilities = tax:vat' 'labels = rack=7' \
		'[serves]' 'remote = mesh:beta/*' >"$cells/tax.cell"
	printf '%s\n' '[cell]' 'name = audit' 'exec = greeter' 'capabilities = tax:audit' \
		'[serves]' 'remote = */*' >"$cells/audit.cell"
	printf '%s\n' '[cell]' 'name = billing' 'exec = cell-call tax@mesh:acme greet' 'restart = never' \
		'[uses]' 'tax = app ops' >"$cells/billing.cell"
}

teardown() {
	mesh_stop
	clock_stop
	rm -rf "$cells"
}

# up I: node I, which has the cells tax, audit and billing
up() { mesh_up "$1" "cells = $cells:$CELL_BUILD/cells"; }

# found I, bootstrap I: node I founds the DHT, or joins it
found() {
	mesh_on "$1" cell -q dht bootstrap --listen "${ip[$1]}:0"
	bootstrap=$(mesh_on "$1" cell dht stats --json | jq -r .address)
}
bootstrap() { until_so 20 mesh_on "$1" cell -q dht bootstrap "$bootstrap" --listen "${ip[$1]}:0"; }

# accept I J NAME: the mesh of node I accepts that of node J
accept() { mesh_on "$1" cell -q mesh accept "$(mesh_on "$2" cell mesh key)" as "$3"; }

# says I PATTERN ARGUMENT...: `cell ARGUMENT...` on node I prints what matches PATTERN
says() {
	local i=$1 pattern=$2 said
	shift 2
	said=$(mesh_on "$i" cell "$@" 2>&1) || true
	echo "$said"
	# shellcheck disable=SC2053 # a pattern
	[[ $said == *$pattern* ]]
}
greets() { says "$1" "Hello, Ada" call "$2" greet '{"name": "Ada"}'; }

# finds I QUERY TEXT: the instances that node I finds are TEXT, the best first, without nodes' ids
finds() {
	[ "$(mesh_on "$1" cell discover "$2" --json | jq -r '[.instances[] |
		.cell + "@" + (.node | sub(":[0-9a-f]{8}$"; ""))] | join(" ")')" = "$3" ]
}

# The cell billing of node 2 makes one call and ends.
billing_is_seen_as() {
	mesh_on 2 cell run billing || true
	grep -q " $1/" "$cells/spied"
}

is_past() { [ "$((${EPOCHREALTIME/./} / 1000))" -gt "$1" ]; }

@test "two meshes that accepted each other call each other; a third is refused" {
	up 1
	up 2
	mesh_up 3
	found 1
	bootstrap 2
	bootstrap 3
	for i in 1 2 3; do
		mesh_on "$i" cell mesh create
	done
	accept 2 1 acme
	accept 3 1 acme
	until_so 20 says 2 "PERMISSION_DENIED*acme does not accept this mesh" call tax@mesh:acme greet

	accept 1 2 beta
	until_so 20 greets 2 tax@mesh:acme
	until_so 20 says 3 "PERMISSION_DENIED*acme does not accept this mesh" call tax@mesh:acme greet
	until_so 20 grep -q "event=link_refused.*$(mesh_on 3 cell mesh key) is not accepted" \
		"${home[1]}/state/log/gateway.log"
	says 1 "mesh       0 other nodes" gateway

	# `remote = */*` serves no other mesh, not even one that names the node.
	until_so 20 says 2 "NOT_FOUND*no cell 'audit' that serves" call audit@mesh:acme greet
	node=$(mesh_on 2 cell discover tax@mesh:acme --json | jq -r '.instances[0].node')
	until_so 20 greets 2 "tax@$node"
	for cell in audit nucleus log gateway; do
		until_so 20 says 2 "PERMISSION_DENIED*remote = mesh:beta/" call "$cell@$node" greet
	done
	until_so 20 says 2 "PERMISSION_DENIED" call tax@mesh:acme stats

	# A cell of another mesh cannot be taken for one of this mesh.
	mesh_begin 1 cell spy tax >"$cells/spied"
	until_so 20 billing_is_seen_as mesh:beta/billing

	# Tags find what is served to this mesh, after its own instances, and without labels.
	mesh_on 1 cell run audit
	until_so 20 finds 2 tax:vat "tax@mesh:acme"
	until_so 20 finds 2 @mesh:acme "tax@mesh:acme"
	run -0 mesh_on 2 cell discover @mesh:acme --json
	[[ $output != *rack* && $output != *"${name[1]}"* ]]
	mesh_on 2 cell run tax
	until_so 20 finds 2 tax:vat "tax@${name[2]} tax@mesh:acme"

	mesh_on 2 cell mesh rename acme apex
	until_so 20 greets 2 tax@mesh:apex
	mesh_on 1 cell mesh revoke beta
	until_so 20 says 2 "PERMISSION_DENIED*apex does not accept" call tax@mesh:apex greet
}

@test "any member serves and calls, across restarts, while its certificate is renewed" {
	mesh_up 1
	up 2
	mesh_join 2 1
	mesh_up 3
	mesh_on 1 cell mesh create --valid 3s
	mesh_on 3 cell mesh create
	accept 1 3 beta
	accept 3 1 acme
	until_so 20 says 3 "UNAVAILABLE*cell dht bootstrap" call tax@mesh:acme greet
	first=$(mesh_on 1 cell mesh --json | jq .expires_ms)
	found 3
	bootstrap 1
	until_so 20 greets 3 tax@mesh:acme

	run ! mesh_on 1 cell mesh publish nobody
	mesh_on 1 cell mesh publish "${name[2]}"
	until_so 20 says 1 "listing      ${name[2]} (1 of 2)" mesh

	# It comes back at another port, which the listing follows.
	mesh_down 2
	addresses[2]=${addresses[2]/:7411/:7412}
	mesh_again 2
	CELL_RUNDIR=${home[3]}/run node_kill gateway
	until_so 30 greets 3 tax@mesh:acme
	until_so 20 is_past "$first"
	until_so 20 greets 3 tax@mesh:acme

	# Nobody renews it now.
	mesh_down 1
	until_so 20 says 2 "certificate  expired" mesh
	until_so 20 says 2 "UNAVAILABLE*certificate: it expired" call tax@mesh:beta greet
	until_so 20 says 3 "UNAVAILABLE*mesh acme*DHT" call tax@mesh:acme greet
}

# is_valid_for_a_day I HOURS: by a clock that is so far ahead
is_valid_for_a_day() {
	mesh_on "$1" cell mesh --json |
		jq -e --argjson now $((EPOCHSECONDS + $2 * 3600)) '.expires_ms / 1000 - $now | . > 86000 and . < 86500'
}

@test "certificates are renewed at once when the clock is set" {
	clock_start
	mesh_start 2
	mesh_on 1 cell mesh create
	for hours in +24 +0; do
		for i in 1 2; do mesh_on $i clock_set "${hours}h"; done
		for i in 1 2; do until_so 20 is_valid_for_a_day $i $hours; done
	done
}
