#!/usr/bin/env bats
# shellcheck disable=SC2154 # the helpers set them

load churn
load "$CELL_TOP/tests/lib/follow"

@test "the example of ml-macros(7) runs as typed" {
	compile_setup
	node_folder ml
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow ml-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}
