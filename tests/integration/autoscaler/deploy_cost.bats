#!/usr/bin/env bats
# The work of `cell deploy` is counted here, not timed.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/node"

setup() {
	skip_if_sanitized
	strace -o /dev/null true || skip "NOTHING IS COUNTED: strace is missing or not permitted"
	export MANIFEST='[deploy]\nwait = 10ms'
	cd "$BATS_TEST_TMPDIR" || return
	mesh_up 1
}
teardown() { mesh_stop; }

@test "all checks of a deploy share one scan of each version's program" {
	shop_version one
	cell deploy ./shop
	shop_version two
	strace -qq -y -e trace=mmap -o calls cell deploy ./shop
	[ "$(shop_label)" = two ]
	grep "<$CELL_STATEDIR/.*/shop>" calls >scans
	cat scans
	# The search for an old libcell maps the new version once more.
	[ "$(wc -l <scans)" -eq 3 ]
}
