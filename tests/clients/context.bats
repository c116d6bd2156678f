#!/usr/bin/env bats
# A call's context between languages, nodes and meshes, with the conformance servers.

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

# manifest NAME LANGUAGE CALLERS: the conformance server of that language, as the cell NAME
manifest() {
	local from=$CELL_BUILD/tests/clients/$2
	mkdir "$cells/$1"
	cp -RL "$from/$(if [ "$2" = python ]; then echo app; else echo server; fi)" "$cells/$1"
	{
		sed '/^name/d; /^\[uses\]/d; /^conformance-c/d' "$from/conformance-$2.cell"
		printf '%s\n' '[uses]' 'second = app' 'third = app' '[serves]' "remote = $3"
	} >"$cells/$1/$1.cell"
}

setup() {
	cells=$(mktemp -d "${TMPDIR:-/tmp}/cell-cells.XXXXXX")
	chmod 755 "$cells"
}

teardown() {
	mesh_stop
	rm -rf "$cells"
}

# chain PASS REQUEST OPTION...: call first, which calls second on node 2, which calls third on node 1
chain() {
	mesh_on 1 cell call "${@:3}" first unary "{\"forward\": {\"cell\": \"second@${name[2]}\",
		\"passKey\": true, \"request\": {\"forward\": {\"cell\": \"third@${name[1]}\",
		\"passKey\": $1, \"request\": $2}}}}"
}

seen() { jq -r '.info | "\(.tenant) \(.idempotencyKey // "" | @base64d) \(.cell)"'; }

@test "a value and a key set in C arrive through cells in C, Python and Go on two nodes" {
	manifest first c '*/*'
	manifest second python '*/*'
	manifest third go '*/*'
	mesh_start 2
	mesh_on 1 cell run "$cells/first/first.cell"
	mesh_on 2 cell run "$cells/second/second.cell"
	mesh_on 1 cell run "$cells/third/third.cell"

	until_so 30 chain true '{}'
	[ "$(chain true '{}' --key order-7 --value tenant=acme | seen)" = "acme order-7 second" ]
	[ "$(chain false '{}' --key order-7 --value tenant=acme | seen)" = "acme  second" ]

	long=$(printf 'x%.0s' {1..1000})
	run -7 chain false "{\"fail\": {\"code\": 10, \"text\": \"$long\"}}"
	[ "${lines[0]}" = "cell call: detail cell.conformance.v1.Status: {\"code\":10,\"text\":\"$long\"}" ]
	[ "${lines[1]}" = "cell call: ABORTED: $long" ]

	run -0 mesh_on 1 cell call -m -V a=1 -V b-bin=2 "second@${name[2]}" notify '{"mirror": true}'
	[[ $output == *"header a: 1"*"header b-bin: Mg=="*"trailer t-a: 1"* ]]
	run -2 mesh_on 1 cell call -V Tenant=acme first unary
	[[ $output == *"'Tenant' is not a name"* ]]
}

@test "neither key nor values nor details pass to another mesh" {
	manifest first c 'mesh:beta/*'
	mesh_up 1
	mesh_up 2
	mesh_on 1 cell run "$cells/first/first.cell"
	mesh_on 1 cell -q dht bootstrap --listen "${ip[1]}:0"
	until_so 20 mesh_on 2 cell -q dht bootstrap "$(mesh_on 1 cell dht stats --json | jq -r .address)" \
		--listen "${ip[2]}:0"
	mesh_on 1 cell mesh create
	mesh_on 2 cell mesh create
	mesh_on 1 cell -q mesh accept "$(mesh_on 2 cell mesh key)" as beta
	mesh_on 2 cell -q mesh accept "$(mesh_on 1 cell mesh key)" as acme

	until_so 30 mesh_on 2 cell call first@mesh:acme unary
	[ "$(mesh_on 2 cell call -k order-7 -V tenant=acme first@mesh:acme unary | seen)" = "null  mesh:beta" ]
	run -7 mesh_on 2 cell call first@mesh:acme unary '{"fail": {"code": 10, "text": "no"}}'
	[ "$output" = "cell call: ABORTED: no" ]
}
