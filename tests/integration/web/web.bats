#!/usr/bin/env bats
# The parts of web:: that need no Node.

load project

setup() {
	make_setup
	node_start
	cd "$dir"
}
teardown() {
	[ -z "${dev:-}" ] || { kill "$dev"; wait "$dev"; }
	node_stop
}

@test "an old Node gets advice, and the door serves a built folder without any" {
	project_new site
	mkdir old
	printf '#!/bin/sh\necho v16.1.0\n' >old/node
	chmod +x old/node
	PATH=$PWD/old:$PATH run -1 cell build
	[[ $output == *'needs Node 18 or later'*'apt install nodejs npm'* ]]

	mkdir -p build/web.dist/page/_assets
	echo page >build/web.dist/page/index.html
	echo script >build/web.dist/page/_assets/a-1.js
	cell -q run .
	url=$(cell http address)
	[ "$(http_get /any/path)" = page ]
	[[ $(http_get / -I) == *no-cache* ]]
	[[ $(http_get /_assets/a-1.js -I) == *'max-age=31536000, immutable'* ]]
	[[ $(http_get /_assets/a-2.js -I) == *' 404 '*no-store* ]]

	mv build/web.dist/page/_assets/a-{1,2}.js
	cell -q run .
	[ "$(http_get /_assets/a-1.js)" = script ]
	[ "$(http_get /_assets/a-2.js)" = script ]
}

page_instance() { http_get / -H 'Accept: text/html' | grep -oP 'data-instance="\K\d+'; }
has_newer() { [ "$(http_get '/?cell-dev-reload' -I | grep -oiP 'cell-dev-instance: \K\d+')" -gt "$1" ]; }
has_no_script() { ! page_instance; }

@test "a user's cell may be named web, and its page reloads only under cell dev" {
	cell -q new --web web
	cd web
	cell dev >"$dir/shown" 2>&1 3>&- &
	dev=$!
	until_so 100 grep -q 'is ready' "$dir/shown"
	url=$(cell http address)
	until_so 30 page_instance
	first=$(page_instance)
	run -1 has_newer "$first"
	http_get / | cmp - web/index.html
	echo >>web/app.js
	until_so 60 has_newer "$first"
	run -1 grep cell-dev-reload\\\|HEAD "$dir/shown"

	kill "$dev"
	wait "$dev"
	dev=
	cell -q run .
	until_so 30 has_no_script
	http_get / -H 'Accept: text/html' | cmp - web/index.html
}
