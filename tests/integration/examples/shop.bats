#!/usr/bin/env bats
# The example shop. Chromium uses it in tests/real/shop.bats.

load "$CELL_TOP/tests/integration/web/project"

teardown() { rm -rf "${dir:-}"; }

@test "the shop builds without a warning, and passes its type check and its test" {
	make_setup
	node_folder shop
	cd "$dir"
	cp -R "$CELL_TOP/cells/examples/shop/." .
	npm install --silent --ignore-scripts --no-audit
	run cell test
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *'ok: the shop'* && $output != *warning* ]]
}
