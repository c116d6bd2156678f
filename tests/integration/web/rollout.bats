#!/usr/bin/env bats
# The hashed files of a page, while two versions run.

load project
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

teardown() { mesh_stop; }

# version NAME: the folder that a build would make. One file is too large for the door's cache.
version() {
	rm -rf build/web.dist
	mkdir -p build/web.dist/page/_assets
	echo "$1" | tee build/web.dist/page/{index.html,_assets/"$1".js}
	{ head -c 5M /dev/zero; echo "$1"; } >"build/web.dist/page/_assets/$1.bin"
}

has_both() { [ "$(http_get /_assets/old.js) $(http_get /_assets/new.js)" = 'old new' ]; }

@test "each door has the files of both versions, also after the rollback" {
	make_setup
	servers_start 3
	cd "$BATS_TEST_TMPDIR"
	project_new site
	printf '[serves]\nremote = */*\n' >>site.cell
	cell build program
	version old
	cell deploy site.cell --instances 3
	version new
	cell deploy site.cell --strategy canary --steps 30,100 --wait 10m --detach
	for i in 1 2 3; do
		url=$(mesh_on "$i" cell http address)
		until_so 60 has_both
		[ "$(http_get /_assets/old.bin | tail -c 4)" = old ]
		[ "$(http_get /_assets/new.bin | tail -c 4)" = new ]
	done
	cell rollout undo site
	for i in 1 2 3; do
		url=$(mesh_on "$i" cell http address)
		until_so 60 prints old http_get /
		until_so 60 prints 404 http_code /_assets/new.bin
		has_both
	done
}
