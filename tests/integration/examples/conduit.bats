#!/usr/bin/env bats
# The example conduit. tests/real/conduit.bats tries it on three nodes and on PostgreSQL.

load "$CELL_TOP/tests/lib/story"
load "$CELL_TOP/tests/lib/compile"

@test "conduit builds without a warning, and passes its own tests" {
	skip_if_sanitized
	compile_by_make
	cp -R "$CELL_TOP/cells/examples/conduit" "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR/conduit"
	run -0 cell -q test
	[[ $output == *"ok: api"* ]]
	[[ $output != *warning:* ]]
}
