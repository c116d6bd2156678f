#!/usr/bin/env bats
# The cell http in a mesh, and during a rollout.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"

setup() { skip_if_sanitized; }
teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_stop
}

at() { export dir=${home[$1]} CELL_RUNDIR=${home[$1]}/run CELL_STATEDIR=${home[$1]}/state; }
build() { http_build shop "$BATS_TEST_DIRNAME/door/shop.c" "$@"; }

# Print the status of each request, until the file `stop` is there. POST is never repeated.
ask() {
	until [ -e "$BATS_TEST_TMPDIR/stop" ]; do
		http_get '/context#[1-50]' -X POST --rate 200/s -o /dev/null -w '%{http_code}\n' || true
	done
}

@test "another node serves a cell's routes only if [serves] remote names its http" {
	mesh_start 2
	at 2
	build
	cell -q run "$dir/shop"
	at 1
	until_so 30 cell discover shop
	run cell http add shop
	[[ $output == *"add \"remote = ${name[1]}/http\" under [serves]"* ]]

	printf '[serves]\nremote = */http\n' >>"${home[2]}/shop/shop.cell"
	until_so 30 cell http add shop
	url=$(cell http address)
	[ "$(http_get /old | jq -r .text)" = http ]
	at 2
	MANIFEST='[serves]\nremote = */http' build -DSECOND
	cell -q run "$dir/shop"
	at 1
	until_so 30 prints 200 http_code /new
	cell http remove shop
	[ "$(http_code /new)" = 404 ]
}

@test "a rollout on another node loses no request, and the routes end with the deployment" {
	local asker
	mesh_start 2 "deployers = node1-$$"
	at 1
	cell -q deploy consensus --instances 1
	export MANIFEST='[serves]\nremote = */*\n[deploy]\nwait = 100ms'
	build
	run -0 cell deploy "$dir/shop" --node "${name[2]}" --instances 2
	url=$(cell http address)
	[[ $output == *"the routes of shop are at $url"* ]]
	build -DSECOND
	ask >"$BATS_TEST_TMPDIR/codes" 3>&- &
	asker=$!
	until_so 30 has_lines "$BATS_TEST_TMPDIR/codes" 1
	cell -q swap shop
	until_so 30 prints 404 http_code /old
	touch "$BATS_TEST_TMPDIR/stop"
	wait "$asker"
	[ "$(sort -u "$BATS_TEST_TMPDIR/codes")" = 200 ]
	[ "$(http_code /new)" = 200 ]

	cell -q forget shop
	until_so 30 prints '{"routes":[]}' cell http routes --json
}

@test "static files come from the bundle on another node, and change with its version" {
	mesh_start 2 "deployers = node1-$$"
	at 1
	cell -q deploy consensus --instances 1
	mkdir -p "$dir/site/web/docs"
	echo one >"$dir/site/web/index.html"
	seq 1000000 >"$dir/site/web/large"
	MANIFEST='[serves]\nremote = */*\n[sandbox]\nfiles = web\n[deploy]\nwait = 100ms' \
		http_build site "$BATS_TEST_DIRNAME/files/site.c"
	cell -q deploy "$dir/site" --node "${name[2]}"
	echo two >"$dir/site/web/index.html"
	url=$(cell http address)
	[ "$(http_get /)" = one ]
	http_get /large | cmp - "$dir/site/web/large"
	cell -q swap site
	until_so 30 prints two http_get /
}
