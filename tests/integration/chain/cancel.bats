#!/usr/bin/env bats
# Cancelled workflows: chain-macros(7). The node lacks the account's key, so nothing is signed.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"

teardown() { node_stop; }

state_of() { cell call chain Find "{\"reference\": \"$1\"}" | jq -r .state; }

@test "a cancelled run cancels its queued transaction, also one that was stored in format 2" {
	compile_setup
	node_start
	gunzip <"$CELL_TOP/tests/formats/chain-2.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	cell call chain List '{}' | jq -e '.. | select(.reference? == "task") |
		.isUnclaimed and (.step | test("^payer/tip .+ task$"))'
	project_enter "$dir/project" payer
	cp "$BATS_TEST_DIRNAME/payer.c" .
	cellc --start $flags -o payer payer.c "$CELL_BUILD/lib/libcell-chain.a" $main $libs
	printf '%s\n' '[cell]' 'exec = payer' '[uses]' 'celldb = app macro' 'jobs = app' 'chain = app' >payer.cell
	cell -q run payer.cell
	cell jobs run payer/reward --id new '{"reference": "new"}'
	for name in stored new; do
		until_so 60 prints STATE_QUEUED state_of $name
		cell jobs cancel payer/reward $name
		until_so 60 prints STATE_CANCELLED state_of $name
	done
}
