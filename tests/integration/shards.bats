#!/usr/bin/env bats
# Sharded tables on a lone node.

load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c"
	node_start
	cell -q run celldb
}

teardown() {
	[ -z "${dir:-}" ] || node_stop
}

@test "the number of shards is chosen before the first table, and then stays" {
	run -0 cell db shards
	[ "$output" = "16 shards; the first sharded table fixes this number" ]
	[ -z "$(find "$dir" -name 'shard-*')" ]
	run -2 cell db shards 65
	[[ $output == *"choose 1 to 64"* ]]
	cell -q db shards 3
	[ "$(./ledger audit)" = "0 0" ]
	node_kill celldb
	run cell db shards 4
	[ "$status" -ne 0 ]
	[[ $output == *"the number of shards stays 3"* ]]
	[ "$(cell db shards --json | jq -c '[.count, .is_fixed, (.rows | length)]')" = "[3,true,3]" ]
}
