#!/usr/bin/env bats
# The cache on two nodes: cell-cache(8).
# shellcheck disable=SC2154 # the helpers set them

load stall
load "$CELL_TOP/tests/lib/mesh"

setup_file() {
	! has_sanitizer || return 0
	node_start
	stall_build stall -DWITHOUT_TABLES
	mv "$built/stall" "$built/bare"
	stall_build stall
	node_stop
}
teardown_file() { rm -rf "${built:-}"; }

setup() {
	skip_if_sanitized
	mesh_start_apart 2
}

teardown() {
	redis_stop
	mesh_stop
}

# Each cache must know the other, or a tag arrives only later.
run_both() {
	for n in 1 2; do
		mesh_on $n cell -q run "$built/$1"
		mesh_on $n cell -q run cache
	done
	until_so 30 mesh_finds 1 cache 1 2
	until_so 30 mesh_finds 2 cache 2 1
}

@test "a tag reaches the other node, and a node that cannot hear tags keeps nothing for them" {
	run_both bare
	first=$(mesh_on 2 run_of tagged '{"name": "x"}')
	[ "$(mesh_on 2 run_of tagged '{"name": "x"}')" = "$first" ]
	mesh_on 1 cell call stall touch '{"name": "x"}'
	until_so 20 mesh_on 2 differs "$first" tagged '{"name": "x"}'

	first=$(mesh_on 2 run_of tagged '{"name": "x"}')
	mesh_between 1 2 cut
	mesh_on 1 cell call stall touch '{"name": "x"}'
	mesh_on 2 node_kill gateway
	until_so 40 mesh_on 2 differs "$first" tagged '{"name": "x"}'
	mesh_between 1 2 heal
	until_so 60 mesh_on 2 cell health cache
}

# The first connection of a node makes all entries unreadable, so both connect first.
share() {
	redis_start
	for n in 1 2; do
		mesh_on $n cell -q secret set cache-key <<<'sixteen bytes or more'
		mesh_on $n cell -q cache redis "$redis" --key-secret cache-key
	done
	run_both "$1"
}

# crosses: node 2 gets a result of node 1, once that is in Redis
crosses() {
	local first id=$RANDOM
	first=$(mesh_on 1 run_of plain "{\"id\": $id}")
	mesh_on 1 cell -q cache >/dev/null
	[ "$(mesh_on 2 run_of plain "{\"id\": $id}")" = "$first" ]
}

@test "nodes with one key share entries through Redis" {
	share bare
	until_so 20 crosses
}

@test "entries of a program with a local table do not cross nodes" {
	share stall
	run ! crosses
	[ "$(redis_do --scan --pattern 'cell:e:*' | wc -l)" -ge 1 ]
	[ "$(mesh_on 2 figure .redis_hits)" = 0 ]
}
