#!/usr/bin/env bats
# The example of graphql-macros(7).
# shellcheck disable=SC2154 # the helpers set $dir

load story
load "$CELL_TOP/tests/lib/follow"

@test "the example of the manual runs as typed" {
	compile_setup
	node_folder graphql
	export HOME=$dir CELL_TELEMETRY_HTTP=off no_proxy='*'
	cd "$dir" || return
	compile_by_make
	follow graphql-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}
