#!/usr/bin/env bats
# Deploying on three nodes: files travel, counts are kept, and rights are checked.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/registry"

setup() { shop_version one; }

teardown() {
	[ -z "${paused:-}" ] || kill -CONT $paused || true
	shop_callers_end || true
	mesh_stop
}

# where CELL: the number of the node on which it runs
where() { cell discover "$1" --json | jq -r '.instances[0].node[4:5]'; }

@test "three nodes run their own copies, also after all restart, and without a majority" {
	shop_mesh
	cell deploy "$shop" --instances 3
	shop_spread 1 1 1
	rm -r "$shop"
	# A node whose bundle is gone fetches it again.
	chmod -R u+w "${home[2]}/state/registry/bundles"
	rm -r "${home[2]}"/state/registry/bundles/*
	old=$(mesh_on 2 node_pids shop)
	kill -9 "$old"
	is_back() { [ "$(shop_on 2)" -eq 1 ] && [ "$(mesh_on 2 node_pids shop)" != "$old" ]; }
	until_so 60 is_back
	for i in 1 2 3; do
		mesh_kill "$i"
	done
	mesh_again 3
	[ "$(shop_label)" = one ]
	is_headless() { [[ "$(cell -q health)" = *'no autoscaler keeps its count'* ]]; }
	until_so 60 is_headless
	run -8 cell health --mesh shop
	[[ "$output" = *'shop  unhealthy  it runs on, but no autoscaler keeps its count'* ]]
	run -4 cell autoscaler
	[[ "$output" = *shop*"this is the node's own copy"* ]]
	mesh_again 2
	mesh_again 1
	until_so 60 shop_has 3
	until_so 30 shop_spread 1 1 1
	until_so 30 mesh_on 3 cell -q health shop
}

@test "a pause moves nothing; a dead node's instances start elsewhere, and go back" {
	shop_mesh
	cell deploy "$shop" --instances 3
	# The worst case: the autoscaler dies, too.
	lost=$(where autoscaler)
	shop_at $((lost % 3 + 1))
	paused=$(mesh_pids "$lost")
	kill -STOP $paused
	sleep 2
	kill -CONT $paused
	paused=
	until_so 20 mesh_sees $((lost % 3 + 1)) 3
	until_so 20 shop_has 3
	[ "$(shop_marks | wc -l)" -eq 3 ]

	lost=$(where autoscaler)
	shop_at $((lost % 3 + 1))
	SECONDS=0
	mesh_kill "$lost"
	is_whole() { [ $(($(shop_on $((lost % 3 + 1))) + $(shop_on $(((lost + 1) % 3 + 1))))) -eq 3 ]; }
	until_so 60 is_whole
	echo "whole after $SECONDS s"
	mesh_again "$lost"
	until_so 60 shop_spread 1 1 1
}

@test "after a partition heals, the count is exact" {
	shop_mesh mesh_start_apart
	cell deploy "$shop" --instances 3
	mesh_around 3 cut
	is_replaced() { shop_spread 2 1 1 || shop_spread 1 2 1; }
	until_so 60 is_replaced
	[ "$(mesh_on 3 shop_label)" = one ]
	SECONDS=0
	mesh_around 3 heal
	until_so 60 shop_spread 1 1 1
	echo "exact after $SECONDS s"
}

@test "a drained node is emptied without a lost call, and stays so until it is told" {
	shop_mesh
	cell deploy "$shop" --instances 3
	mesh_on 2 shop_callers 2 2 5
	cell drain "${name[2]}"
	shop_spread 2 0 1 || shop_spread 1 0 2
	cell drain "${name[1]}"
	run -8 cell drain "${name[3]}"
	[[ "$output" = *"shop stays on ${name[3]}: no other node can take it"* ]]
	shop_callers_check
	mesh_down 2
	mesh_again 2
	shop_at 1
	cell drain "${name[1]}" --undo
	until_so 30 shop_spread 3 0 0
	until_so 30 cell drain "${name[2]}" --undo
	until_so 30 shop_spread 2 1 0
}

@test "a node runs only what its deployers sign, and only they give orders" {
	conf[2]="deployers = node1-$$" conf[3]='labels = region=north'
	mesh_start 3
	shop_at 1
	run -1 cell deploy "$shop"
	[[ "$output" = *'`cell deploy consensus --instances 3` founds one' ]]
	cell deploy consensus --instances 3
	consensus_wait 3
	until_so 20 cell -q autoscaler

	run -8 cell deploy "$shop" --region north
	[[ "$output" = *"on ${name[3]}: it runs no bundles of ${name[1]}; add \"deployers = ${name[1]}\" under [node] in ${home[3]}/run/node.conf"* ]]
	run -0 cell deploy "$shop" --instances 4
	[[ "$output" = *"warning: ${name[3]} is left out"* ]]
	shop_spread 2 2 0
	[ "$(mesh_on 3 shop_label)" = one ]

	shop_version two
	for words in "deploy $shop" 'scale shop 0' "drain ${name[1]}"; do
		run -5 mesh_on 2 cell $words
		[[ "$output" = *"${name[1]} takes no orders from ${name[2]}"* ]]
	done
	echo "deployers = ${name[1]}" >>"${home[3]}/run/node.conf"
	cell deploy "$shop" --region north
	shop_spread 0 0 4
}

@test "a program with tables is tied to one node, unless its owner says otherwise" {
	shop_mesh
	MANIFEST='[uses]\ncelldb = app' shop_version one
	run -1 cell deploy "$shop" --instances 3
	[[ "$output" = *'each node would have its own rows'* ]]
	run -0 cell deploy "$shop"
	[[ "$output" = *"shop runs only on ${name[1]}"* ]]
	cell scale shop 3
	shop_spread 3 0 0
	run -1 cell deploy "$shop" --node "${name[2]}"
	cell deploy "$shop" --separate-tables
	shop_spread 1 1 1
}

@test "a program with tables finds its node again after its end, unless that has left" {
	shop_mesh
	MANIFEST='[uses]\ncelldb = app' shop_version one
	cell deploy "$shop" --node "${name[3]}"
	cell forget shop
	cell deploy "$shop"
	shop_spread 0 0 1

	mesh_kill 3
	mesh_on 2 cell gateway trust remove "${name[3]}"
	cell gateway trust remove "${name[3]}"
	is_refused() { [[ $(cell deploy "$shop" --plan 2>&1) == *"${name[3]}, which has left the mesh"* ]]; }
	until_so 60 is_refused
	cell forget shop
	run -0 cell deploy "$shop"
	[[ "$output" = *"shop runs only on ${name[1]}"* ]]
}

@test "a lone node's deployment runs on in a mesh, whose cluster then imports it" {
	mesh_up 2
	cell deploy "$shop" --instances 2
	pids=$(node_pids shop)
	mesh_up 1 "deployers = node2-$$"
	mesh_join 2
	mesh_wait 2
	shop_at 2
	run -1 cell scale shop 3
	[[ "$output" = *'founds one' ]]
	[ "$(node_pids shop)" = "$pids" ]
	cell deploy consensus --instances 2
	until_so 60 shop_has 2
	until_so 30 prints 1 shop_on 1
}

@test "a published package runs on nodes that have no way to the index" {
	registry_start
	index_new public
	become alice public
	cell registry trust add -q alice "$(key_file alice)"
	package_new shop 1.0.0 '[provides]' 'cells = shop.cell' '[build]' 'command = true'
	cp "$shop"/* packages/shop
	package_publish shop
	shop_mesh
	cell deploy --package shop --node "${name[3]}"
	shop_spread 0 0 1
	[ "$(shop_label)" = one ]
	run -1 cell swap shop
	[[ "$output" = *'`cell deploy --package NAME`' ]]
}
