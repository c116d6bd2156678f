#!/usr/bin/env bats
# An instance may still be starting when its deployment ends.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	skip_if_sanitized
	mesh_up 1
}
teardown() { mesh_stop; }

schedules() { cell jobs --json | jq '[.jobs[] | select(.kind == "cron")] | length'; }

@test "what it registers after the end is withdrawn, too" {
	MANIFEST='[uses]\njobs = app' http_build late "$BATS_TEST_DIRNAME/app/late.c"
	cell deploy "$dir/late" --detach
	until_so 30 test -e "$CELL_STATEDIR/late/waits"
	until_so 30 prints 1 schedules
	mesh_begin 1 cell forget late
	until_so 30 prints 0 schedules
	touch "$CELL_STATEDIR/late/go"
	wait "$begun"
	until_so 10 prints 0 schedules
}
