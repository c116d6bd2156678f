#!/usr/bin/env bats
# The projects of `cell new`, built and swapped while they are deployed.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"

setup() {
	skip_if_sanitized
	compile_by_make
	mesh_up 1
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { mesh_stop; }

# builds COMMAND...: it succeeds, names the next step once, and leaves the instances alone
builds() {
	local pids
	pids=$(node_pids shop)
	touch ./*.c
	run "$@"
	[ "$status" -eq 0 ]
	[ "$(grep -c 'shop is deployed.*`cell swap shop` rolls it out' <<<"$output")" = 1 ]
	[ "$(node_pids shop)" = "$pids" ]
}

@test "an application builds while it is deployed, also with a Makefile from before deployments" {
	cell new --app shop
	cd shop
	cell build
	cell deploy .
	builds make
	sed '/^ifeq ($(origin CELL_DEPLOYED)/,/^endif/d' "$CELL_TOP/tests/formats/makefile-1.mk" >Makefile
	builds cell build
}

@test "a service with its own main builds, and keeps the types of its fields" {
	cell new shop
	cd shop
	cell build
	cell deploy .
	sed -i 's/uint32 count/int32 count/' shop.proto
	builds make
	run cell swap shop
	[ "$status" -eq 1 ]
	[[ $output == *', count was uint32, and is now int32'* ]]
}

@test "a Python version is refused for each thing that its callers would lose" {
	cell new --language python shop
	cd shop
	# The system's protobuf, so that pip fetches nothing.
	sed -i 's,^exec = .*,exec = /usr/bin/python3 main.py,; s,\.venv ,cell ,' shop.cell
	make shop_cell.py
	cp -R build/runtime/src/cell .
	printf '[deploy]\nmin = 2\nwait = 10ms\n' >>shop.cell
	cell deploy .
	[ "$(node_pids shop | wc -l)" = 2 ]
	run -0 cell health shop
	[[ $output != *libcell* ]]
	echo '# changed' >>main.py
	run cell swap shop
	[ "$status" -eq 0 ]
	[[ $output != *warning* ]]

	sed -i '/uint32 count/d; s/rpc EchoMany(/&stream /' shop.proto
	make shop_cell.py
	run cell swap shop
	[ "$status" -eq 1 ]
	[[ $output == *'.count is gone'* ]]
	[[ $output == *'EchoMany streamed its replies, and now streams both ways'* ]]

	echo 'raise SystemExit("no settings")' >main.py
	run cell swap shop --detach
	[[ $output == *'warning: the methods of shop were not checked'* ]]
}
