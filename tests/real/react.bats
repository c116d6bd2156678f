#!/usr/bin/env bats
# Chromium uses the project of `cell new --web --react`. `make check-react` runs this.

load "$CELL_TOP/tests/integration/web/project"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

judges=$CELL_BUILD/real/react

setup_file() {
	mkdir -p "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" playwright-core@1.66.1
	cp "$BATS_TEST_DIRNAME"/react/*.mjs "$judges"
}

teardown() {
	[ -z "${dev:-}" ] || { kill "$dev"; wait "$dev"; cat "$BATS_TEST_TMPDIR/shown"; }
	mesh_stop
}

album_new() {
	make_setup
	cd "${home[1]}"
	cell new --web --react album
	cd album
	npm install --silent --ignore-scripts --no-audit
}

browse() { CHROMIUM=$(command -v chromium) SHOTS=$judges node "$judges/$1" "${@:2}"; }

@test "a user signs up, uploads a photo and calls C, and each save reloads the page" {
	mesh_up 1
	servers_at 1
	album_new
	cell auth signup on
	cell dev >"$BATS_TEST_TMPDIR/shown" 2>&1 3>&- &
	dev=$!
	until_so 300 grep -q 'is ready\|failed' "$BATS_TEST_TMPDIR/shown"
	grep -q 'is ready' "$BATS_TEST_TMPDIR/shown"
	browse dev.mjs "$(cell http address)"
}

@test "two pages on two nodes chat, and each gets every line" {
	servers_start 3
	album_new
	cell build
	cell deploy . --instances 3
	[ -n "$(find "${home[2]}" -name 'main-*.js.br')" ]
	[ -z "$(find "${home[2]}" -name node_modules -o -name '*.tsx' -o -name '*.map')" ]
	cd ..
	rm -r album
	cell auth signup on --url "$(cell http address)"
	browse mesh.mjs "$(cell http address)" "$(mesh_on 2 cell http address)"
}
