#!/usr/bin/env bats
# The project of `cell new --web --react`. Chromium uses it in tests/real/react.bats.

load project

setup() {
	make_setup
	node_start
	cd "$dir"
}
teardown() { node_stop; }

@test "the React template passes its type check and its test, also without the cell image" {
	run -2 cell new --react album
	run -2 cell new --web --react web
	cell new --web --react my-album
	cd my-album
	run -1 cell build
	[[ $output == *'; run: npm install'$'\n'* ]]
	[[ $output != *warning* ]]
	npm install --silent --ignore-scripts --no-audit
	cell test

	sed -i '/image::variant/d; s/thumb_url/photos_url/' photos.c
	cell build
	touch -d '1 minute' web/Chat.tsx
	run -0 cell registry bundle .
	[[ $output == *'web/Chat.tsx has changed since my-album was last built'* ]]
}
