#!/usr/bin/env bats
# The example conduit, with sqlite:: for db::.

load "$CELL_TOP/tests/lib/story"
load "$CELL_TOP/tests/lib/compile"

@test "conduit passes its API tests on SQLite" {
	skip_if_sanitized
	compile_by_make
	cp -R "$CELL_TOP/cells/examples/conduit" "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR/conduit"
	sed -i 's/\<db::/sqlite::/g' ./*.[ch]
	sed -i 's/celldb/sqlite/' conduit.cell .cell/project
	run -0 cell -q test
	[[ $output == *"ok: api"* ]]
	[[ $output != *warning:* ]]
}
