#!/usr/bin/env bats
# cache::preload in a deployment on three nodes. The third is no member of the cluster.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load lobby
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	replicas_start 2 3 "deployers = node1-$$" "observers = *"
	shop_at 1
}

teardown() { replicas_stop; }

runs() { [ -n "$(node_pids lobby)" ]; }
# greeted NAME ID: on each node, after a message from the second
greeted() {
	mesh_on 2 log_in "$2" "$1"
	for n in 1 2 3; do mesh_on $n cell logs -n 0 lobby | grep -q "name=$1 id=$2" || return; done
}

@test "a message warms the process of each node, and the release lists its preloads" {
	lobby_build "$BATS_TEST_TMPDIR/lobby"
	printf '%s\n' '[app]' 'cells = lobby' 'instances = 3' >hall.app
	run -0 cell deploy --plan
	[[ $output == *"preload book on logins"*"preload profile on logins"* ]]
	cell deploy
	for n in 1 2 3; do until_so 60 mesh_on $n runs; done
	# A node may hear of the new topic after its process has started.
	until_so 60 greeted first 9

	cell call lobby put '{"id": 1, "cents": 10}'
	for n in 1 2 3; do until_so 30 mesh_on $n holds none 2; done
	mesh_on 3 log_in 1 ada
	for n in 1 2 3; do
		until_so 30 mesh_on $n is_warm 10 1
		until_so 30 mesh_on $n prints 1 logged 'event=greets name=ada id=1'
	done
}

@test "a deploy is refused if instances would miss the messages of a topic on another node" {
	for cell in cache stream; do cell -q run $cell; done
	project_enter "$BATS_TEST_TMPDIR/wire" wire
	printf '%s\n' '#include <cell/cell.h>' \
		'struct [[cell::message, stream::topic("news")]] news { uint64_t id; };' >wire.c
	cellc $flags -c wire.c
	project_enter "$BATS_TEST_TMPDIR/paper" paper
	printf '%s\n' '[uses]' 'cache = app macro' 'stream = app' >paper.cell
	cat >paper.c <<-C
		#include <cell/cell.h>
		[[cell::service("paper")]];
		struct [[cell::message]] page { uint64_t id; };
		[[cell::handler, cache::memoize(shared = true), cache::preload("news")]]
		static int show(struct cell_call *, struct page *out) { return (int)(out->id = 0); }
	C
	cellc $flags -o paper paper.c $main "$CELL_BUILD/lib/libcell-cache.a" $libs
	run -1 cell deploy . --instances 2
	[[ $output == *"own topic news, and not all instances would preload from it"* ]]
}
