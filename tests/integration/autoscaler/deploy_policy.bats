#!/usr/bin/env bats
# A version's policy, the checks before its rollout, and the builds and verbs around it.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"

setup() {
	compile_setup
	mesh_up 1
	mkdir -p "$BATS_TEST_TMPDIR/shop/.cell"
	cd "$BATS_TEST_TMPDIR/shop" || return
	cp "$CELL_TOP/tests/integration/autoscaler/policy/shop.c" .
	printf '[uses]\ncelldb = app macro\n[deploy]\nwait = 10ms\n' >shop.cell
}
teardown() { mesh_stop; }

# build [-DVARIANT...]
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
build() { cellc --start $flags "$@" -o shop shop.c $main $libs; }

is_well() { cell health shop >/dev/null 2>&1; }
columns() { cell db describe shop/item; }
instances() { cell ps --json shop | jq '.instances | length'; }

@test "attributes and the manifest make one policy, and the old verbs know the deployment" {
	build -DPOLICY
	echo 'max = 5' >>shop.cell
	run cell deploy .
	[ "$status" -ne 0 ]
	[[ $output == *"deploy::autoscale: max: '3' disagrees with '5' in shop.cell:5"* ]]
	sed -i 's/max = 5/calls = 7/' shop.cell
	cell deploy .
	[ "$(instances)" = 2 ]
	[ "$(cell call nucleus cell.deploy.v1.Agent/List | jq -c '.deployments[0] | [.scaling.max, .scaling.calls,
		.revisions[0].policy.pace.strategy]')" = '[3,7,"BLUE_GREEN"]' ]
	[[ $(cell ps shop) == *'revision 1'* ]]

	cell scale shop 1
	cell call shop toggle
	run cell health shop
	[ "$status" -eq 8 ]
	[[ $output == *'is_open: the shop is closed'* ]]

	run cell retire shop
	[[ $output == *'shop is deployed, so new instances start; `cell scale shop N`'* ]]
	until_so 30 is_well
	run cell run .
	[[ $output == *"\`cell deploy $PWD\` rolls out"* ]]
	run cell disable shop
	[[ $output == *'`cell scale shop 0` stops it'* ]]
	run cell call shop toggle
	[[ $output == *'`cell rollout status shop` says why'* || $output == *'is disabled'* ]]
	cell enable shop
	until_so 30 is_well

	cell disable shop
	cell forget shop
	cell enable shop
	[ "$(cell ps --json | jq '[.instances[] | select(.cell == "shop")] | length')" = 0 ]
	cell run .
}

@test "a build only checks tables, a harmful version is refused, and an undo keeps the migration" {
	build
	cell deploy .
	cell call shop add '{"id": 1}'

	run build -DADDED
	[ "$status" -eq 0 ]
	[[ $output == *'the rollout will make this change: added column stock'* ]]
	[[ $output == *'`cell swap shop` rolls it out' ]]
	[[ $(columns) != *stock* ]]
	cell swap shop
	[[ $(columns) == *stock* ]]
	cell rollout undo shop
	cell call shop add '{"id": 2}'
	[[ $(columns) == *stock* ]]

	build -DRETYPED -DNARROWED
	run cell swap shop
	[ "$status" -eq 1 ]
	[[ $output == *'the method cell.shop.v1.Shop/Toggle is gone'* ]]
	[[ $output == *'the field Order.amount had the number 2, and now has 3'* ]]
	[[ $output == *'it was built with item.price as int64, which is int32 now'* ]]
	[[ $output != *warning* ]]
	[[ $output == *'add --accept callers --accept old-version' ]]
	run -1 cell swap shop --accept callers
	[[ $output == *'anyway, add --accept old-version' ]]
	[[ $(columns) != *price*int32* ]]
	cell call shop toggle
	cell call shop toggle
	run cell swap shop --accept callers --accept old-version
	[ "$status" -eq 0 ]
	[[ $output == *'item.price as int64, which is int32 now'*'warning: a rollback keeps the tables'* ]]
	[[ $(columns) == *price*int32* ]]

	run cell rollout undo shop
	[ "$status" -eq 1 ]
	[[ $output == *'the field Order.amount had the number 3, and now has 2'* ]]
	[[ $output == *'anyway, add --accept callers' ]]
	cell rollout undo shop --accept callers
	[[ $(columns) == *price*int64* ]]
}

@test "a version that follows its table into another mode needs no force" {
	build
	cell deploy .
	cell call shop add '{"id": 1}'
	cell db replicate item --to raft
	sed -i 's/db::table]]/db::table(replicate = "raft")]]/' shop.c
	build -DADDED
	cell deploy .
	cell call shop add '{"id": 2}'
	[ "$(cell db count item)" -eq 2 ]
}

@test "a node that runs the cell from another folder is told to forget it" {
	build
	cp -a . ../other
	cell run ../other/shop.cell
	run ! cell deploy .
	[[ $output == *'run `cell forget shop` there'* ]]
	cell forget shop
	cell deploy .
}

@test "the advice for a folder that has moved works as typed" {
	build
	cell deploy .
	mv "$PWD" "$BATS_TEST_TMPDIR/ada's shop"
	cd "$BATS_TEST_TMPDIR/ada's shop"
	run cell swap shop
	[ "$status" -eq 3 ]
	[[ $output == *'/shop/shop.cell is gone; if it has moved, use `cell deploy PATH`' ]]
	for ask in 'cell build --deployed' 'cell run .'; do
		run $ask
		advice=${output#*\`}
		[[ $advice == 'cell deploy '* ]]
		sh -c "${advice%%\`*}"
	done
}

@test "a refusal names the label that a node lacks, and its advice works" {
	build
	cell deploy .
	echo 'requires = zone=a' >>shop.cell
	run cell deploy .
	[ "$status" -eq 8 ]
	[[ $output == *'it lacks the label zone=a '* ]]
	echo 'labels = zone=a' >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$(cat "$CELL_RUNDIR/cellcore.pid")"
	until_so 30 cell deploy .
}
