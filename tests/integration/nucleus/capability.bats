#!/usr/bin/env bats
# Cells that run in a region, and calls that name a capability.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	conf=([1]='labels = region=eu' 'labels = region=us' 'labels = region=asia')
	MANIFEST='capabilities = gpu-compute:high-performance'
	shop_mesh
	shop_version one
}
teardown() { mesh_stop; }

label_of() { cell call "$1" add | jq -r .label; }
label_on_3() { mesh_on 3 cell call "$1" add | jq -r .label; }

@test "cell run --region starts a cell there, once" {
	run -3 cell run greeter --region mars
	[[ $output == *'no node has the label region=mars'* ]]
	run -2 cell run --load "$shop" --region us
	cell run greeter --region=us
	until_so 10 mesh_finds 1 greeter 2
	[ "$(cell run greeter --region us --json | jq -r '.instances[].node')" = "${name[2]}" ]
	cell run greeter --region global
	cell run greeter --region us --new
	until_so 10 mesh_finds 1 greeter 2 2
	cell run "$shop" --region asia
	shop_spread 0 0 1
	cell run "$shop" --region us
	shop_spread 0 1 0
}

@test "a capability leads to the nearest cell that the caller may use" {
	run -3 cell call gpu-compute:nearby add
	[[ $output == *"no healthy instance has the capability 'gpu-compute:nearby'"* ]]
	cell run "$shop" --region us
	until_so 10 prints one label_of gpu-compute:high-performance:nearby
	run -3 cell call gpu-compute:cheap add
	for wrong in gpu:: nearby:nearby 'a b:c' gpu-compute:nearby@mesh:acme; do
		run -2 cell call "$wrong" add
	done

	cp -r "$shop" "$shop-rival"
	sed 's/LABEL=one/LABEL=rival/; s/high-performance/&:cheap/' "$shop/shop.cell" >"$shop-rival/rival.cell"
	cell run "$shop-rival/rival.cell"
	until_so 10 prints rival label_of gpu-compute:nearby
	[ "$(label_of "gpu-compute:nearby@${name[2]}")" = one ]

	compile_setup
	project_enter "$BATS_TEST_TMPDIR/front"
	cp "$BATS_TEST_DIRNAME/capability/front.c" .
	printf '[uses]\nshop = app\n' >front.cell
	# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
	cellc --start $flags -o front front.c $main $libs
	cell run .
	before=$(shop_ran one)
	cell call front pass '{"name": "gpu-compute:nearby"}'
	[ "$(shop_ran one)" -eq $((before + 1)) ]
	run ! cell call front pass '{"name": "gpu-compute:cheap"}'
	[[ $output == *'front.cell has no [uses] rival'* ]]

	sed -i '/^remote/d' "$shop-rival/rival.cell"
	cell run "$shop-rival/rival.cell"
	until_so 10 eval 'mesh_on 3 cell call gpu-compute:cheap add 2>&1 | grep "rival.*serves"'

	# Both run on one node, and each refuses in turn. So the first choice refuses once.
	cell run "$shop" --region eu
	until_so 10 prints one label_on_3 "gpu-compute:nearby@${name[1]}"
	sed -i 's|^.serves.$|&\nremote = */*|' "$shop-rival/rival.cell"
	cell run "$shop-rival/rival.cell"
	sed -i '/^remote/d' "$shop/shop.cell"
	cell deploy "$shop" --wait 10ms
	until_so 10 prints rival label_on_3 "gpu-compute:nearby@${name[1]}"
}

@test "a caller by capability loses no call in a move or a rollout" {
	cell run "$shop" --region eu
	mesh_begin 1 steady_caller gpu-compute:nearby cell.tally.v1.Tally/Add '' 2 5 "$BATS_TEST_TMPDIR/stop"
	until_so 10 shop_ran_more 0
	cell run "$shop" --region us
	cell run "$shop" --region asia
	shop_version two
	cell deploy "$shop" --wait 10ms
	until_so 10 shop_ran_more 0 two
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_await "$begun"
}
