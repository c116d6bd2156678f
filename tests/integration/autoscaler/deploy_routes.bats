#!/usr/bin/env bats
# The plan and `cell app show` list the routes that the front door makes.
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	skip_if_sanitized
	compile_setup
	mesh_up 1
}
teardown() { mesh_stop; }

served() { cell http routes --json | jq -r '.routes[] | "\(.method) \(.path)"' | LC_ALL=C sort; }

@test "routes of google.api.http, RPCs and static files are listed" {
	mkdir -p "$BATS_TEST_TMPDIR/shop/web"
	cd "$BATS_TEST_TMPDIR/shop"
	cp "$BATS_TEST_DIRNAME"/routes/shelf.* .
	protoc --plugin="$CELL_BUILD/bin/protoc-gen-cell" --cell_out=. -I. -I"$CELL_TOP/proto" shelf.proto
	cellc $flags -o shelf shelf.c shelf.cell.c $libs
	touch web/index.html
	printf '[sandbox]\nfiles = web\n[deploy]\nwait = 10ms\n' >shelf.cell
	printf '[app]\ncells = shelf\n' >shop.app
	routes=$(printf '%s\n' 'FILES /assets' 'GET /v1/books/{name}' 'POST /v1/books:find' \
		'PUT /loans/{name}' 'RPC /cell.shelf.v1.Open/Find')

	[ "$(cell deploy --plan --json | jq -r '.changes[].what' | sed -n 's/^route //p')" = "$routes" ]
	cell -q deploy
	[ "$(cell app show --json | jq -r '.declarations[].name')" = "$routes" ]
	until_so 30 prints "$routes" served
}
