#!/usr/bin/env bats
# Transactions that note their progress cannot write gossip tables.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	project_enter "$dir/visits" visits
	cp "$BATS_TEST_DIRNAME/visits.c" .
	printf '%s\n' '[cell]' 'exec = visits' '[uses]' 'celldb = app macro' 'stream = app macro' \
		'jobs = app' 'events = macro' >visits.cell
}

teardown() { node_stop; }

# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
build() {
	cellc --start $flags -o visits visits.c $main "-L$CELL_BUILD/lib" -lcell-events -lcell-jobs \
		-lcell-stream $libs
}

is_refused() {
	run -1 build
	echo "$output"
	[ "$(sed -n "s/.*error: '\(.*\)' cannot write the gossip table.*/\1/p" <<<"$output" | xargs)" = \
		"job step hear project" ]
	[[ $output == *'give the table replicate = "raft"'*"remove db::atomic from 'job'"* ]]
}

all_write() {
	build
	cell -q run "$dir/visits"
	cell jobs run visits/job --wait '{"id": 1}'
	cell jobs run visits/flow --wait '{"id": 2}'
	cell jobs run visits/reader --wait '{"id": 2}'
	cell stream publish visits '{"id": 3}'
	cell call visits emit '{"id": 4}'
	until_so 30 prints 3 cell db count page
	until_so 30 prints 1 cell db count latest
}

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

@test "the build refuses them, and they work on raft tables" {
	is_refused
	sed -i 's/"gossip"/"raft"/' visits.c
	all_write
}

@test "they work without db::atomic, and health shows a write that the build cannot see" {
	sed -i '/latest/s/"gossip"/"raft"/; /cell::handler/!s/, db::atomic//' visits.c
	all_write
	run ! cell jobs run visits/hidden --wait '{"id": 5}'
	[[ $output == *"cannot write the gossip table page"*"remove db::atomic"* ]]
	until_so 30 health_says visits/hidden
	until_so 30 health_says "cell stream dead visits unseen"
	cell stream dead visits unseen | grep "cannot write the gossip table page.*remove db::atomic"
}
