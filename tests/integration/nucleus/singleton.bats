#!/usr/bin/env bats
# A singleton runs once in a mesh with a consensus cluster, whatever fails.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/etcd"

# The cell `one` is a greeter that holds a file lock. It notes each start, and each overlap.
setup() {
	cells=$(mktemp -d "${TMPDIR:-/tmp}/cell-singleton.XXXXXX")
	mkdir "$cells/one"
	cp "$CELL_BUILD/cells/greeter/greeter" "$cells/one"
	touch "$cells/lock" "$cells/starts"
	cat >"$cells/one/one" <<-END
		#!/bin/sh
		exec 9>"$cells/lock"
		flock -n 9 || printf 'twice ' >>"$cells/starts"
		printf '%s ' "\${CELL_NODE%-*}" >>"$cells/starts"
		exec "$cells/one/greeter"
	END
	# Cells may run as other users.
	chmod -R 755 "$cells"
	chmod 666 "$cells/lock" "$cells/starts"
	printf '[cell]\nname = one\nexec = one\nsingleton = yes\n[serves]\nremote = */*\n' >"$cells/one/one.cell"
	with_one=("cells = $cells:$CELL_BUILD/cells" "sandbox = none")
}

teardown() {
	cat "$cells/starts"
	rm -r "$cells"
	mesh_stop || left=yes
	etcd_stop
	[ -z "${left:-}" ]
}

greet() { mesh_on "$1" cell call one greet '{"name": "Ada"}'; }
started() { [ "$(cat "$cells/starts")" = "$* " ]; }
runs() { [ -n "$(mesh_on "$1" node_pids "$2")" ]; }
is_locked() { mesh_on "$1" cell call coord list '{"name": "singleton/one"}' | grep -q "${name[$2]}"; }
not() { ! "$@"; }
knows_cluster() { [ -e "${home[$1]}/state/nucleus/has-consensus" ]; }

# is_refused I: node I starts none
is_refused() {
	run -8 mesh_on "$1" cell run one
	[[ "$output" = *"one is a singleton, and cannot get its lock"* ]]
}

@test "without a cluster the younger of two ends, and no other cell starts" {
	mesh_start 2 "${with_one[@]}"
	greet 2
	mesh_on 2 cell -q run one || true
	until_so 10 not runs 2 one
	runs 1 one
	for i in 1 2; do
		not runs "$i" consensus
		not runs "$i" coord
	done
	# A consensus cell that only forwards is no cluster.
	mesh_on 1 cell consensus status --json
	mesh_on 1 cell -q retire one
	mesh_on 1 cell -q run one
	not runs 1 coord
}

@test "the minority ends its instance before the majority starts one, and starts none" {
	mesh_start_apart 3 "${with_one[@]}"
	consensus_start 3
	mesh_on 3 cell -q run one
	mesh_around 3 cut
	# cellcore ends it, even if it hangs and nucleus does, too.
	hung=$(mesh_on 3 node_pids nucleus)
	kill -STOP "$hung" "$(mesh_on 3 node_pids one)"
	until_so 30 mesh_on 1 cell -q run one
	kill -CONT "$hung"
	is_refused 3
	run -4 greet 3
	mesh_around 3 heal
	until_so 20 greet 3
	started node3 node1
}

@test "a cut-off node that is no member starts none, also after its restart" {
	mesh_start_apart 2 "${with_one[@]}"
	consensus_start 1
	until_so 10 knows_cluster 2
	mesh_around 2 cut
	mesh_kill 2
	mesh_again 2
	is_refused 2
	mesh_on 1 cell -q run one
	started node1
}

@test "it outlives the leader, nucleus, coord and an upgrade of cellcore" {
	mesh_start 3 "${with_one[@]}"
	consensus_start 3
	leader=$(consensus_leader)
	here=$((leader % 3 + 1)) other=$(((leader + 1) % 3 + 1))
	mesh_on "$here" cell -q run one
	mesh_on "$here" cell -q upgrade
	mesh_on "$here" node_kill nucleus coord
	mesh_kill "$leader"
	# For longer than a lease, another node tries to start one.
	not until_so 9 mesh_on "$other" cell -q run one
	greet "$other"
	started "node$here"
}

@test "it is locked when a cluster comes, and its lock ends with it" {
	mesh_start 3 "${with_one[@]}"
	mesh_on 3 cell -q run one
	consensus_start 3
	until_so 10 is_locked 1 3
	run -7 mesh_on 2 cell run one
	[[ "$output" = *"runs on ${name[3]}"* ]]
	mesh_on 3 node_kill one
	until_so 10 started node3 node3
	mesh_down 3
	not is_locked 1 3
	# Two nodes start it at the same time.
	mesh_begin 1 cell -q run one
	mesh_on 2 cell -q run one || wait "$begun"
	until_so 10 greet 1
	started node3 node3 node1 || started node3 node3 node2
}

@test "a node forgets a cluster that is gone from the whole mesh" {
	mesh_start 1 "${with_one[@]}"
	consensus_start 1
	until_so 10 knows_cluster 1
	mesh_down 1
	rm -r "${home[1]}/state/consensus"
	mesh_again 1
	until_so 10 greet 1
	not knows_cluster 1
}

@test "on etcd, two nodes that do not reach each other run one" {
	etcd_start 1
	mesh_start_apart 2 "${with_one[@]}"
	for i in 1 2; do
		mesh_on "$i" etcd_conf
		mesh_on "$i" cell -q run consensus
		until_so 10 knows_cluster "$i"
	done
	mesh_around 2 cut
	mesh_on 2 cell -q run one
	is_refused 1
	mesh_on 2 cell -q retire one
	mesh_on 1 cell -q run one
	started node2 node1
}
