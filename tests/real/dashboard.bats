#!/usr/bin/env bats
# Chromium and axe-core judge the page of cell dashboard. `make check-dashboard` runs this.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/integration/site/steps"

judges=$CELL_BUILD/real/dashboard

setup_file() {
	mkdir -p "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" axe-core@4.14.2 playwright-core@1.66.1
	cp "$BATS_TEST_DIRNAME"/dashboard/*.mjs "$judges"
}
teardown() {
	[ -z "${dashboard:-}" ] || kill "$dashboard"
	[ -z "${SHOP_DIR:-}" ] || { run_shop down && rm -rf "$SHOP_DIR"; }
	site_close
}

run_shop() { O=$CELL_BUILD DISPLAY='' WAYLAND_DISPLAY='' sh "$CELL_TOP/scripts/run-shop.sh" "$@" 3>&-; }

# browse SCRIPT: against a dashboard on node 1
browse() {
	mesh_begin 1 cell -q dashboard --write --link >"$BATS_TEST_TMPDIR/link"
	until_so 30 test -s "$BATS_TEST_TMPDIR/link"
	mesh_on 1 node "$judges/$1" "$(command -v chromium)" "$(<"$BATS_TEST_TMPDIR/link")" "$judges" >&3
}

@test "under make run-shop it opens on the shop, which is healthy" {
	compile_by_make
	SHOP_DIR=$(folder_new shop)
	export SHOP_DIR CELL_RUNDIR=$SHOP_DIR/node
	unset CELL_STATEDIR
	run_shop
	mkdir -p "$judges/buyer"
	cp "$BATS_TEST_DIRNAME"/react/*.mjs "$judges/buyer"
	NAME=Ada ADDRESS='12 Garden Row' CHROMIUM=$(command -v chromium) SHOTS=$judges/buyer \
		node "$judges/buyer/shop.mjs" "$(cell http address)" buy
	cell -q dashboard --link >"$BATS_TEST_TMPDIR/link" 3>&- &
	dashboard=$!
	until_so 30 test -s "$BATS_TEST_TMPDIR/link"
	node "$judges/shop.mjs" "$(command -v chromium)" "$(<"$BATS_TEST_TMPDIR/link")" "$judges"
}

@test "it opens on the application" {
	has_sales='' site_open
	browse app.mjs
}

@test "each page works in Chromium" {
	mesh_start 3 "observers = node1-$$" "trace-sample = 0.02"
	mesh_on 3 cell -q run greeter
	mesh_on 1 cell -q run celldb
	MANIFEST='[uses]\ncelldb = app macro' dir=${home[1]} mesh_on 1 http_app bank "$BATS_TEST_DIRNAME/dashboard/bank.c"
	mesh_on 1 cell -q db put account id=1 'owner=<img src=x><b>bold</b>'
	mesh_begin 1 curl -s --noproxy '*' --rate 40/s "$url/accounts/1#[1-99999]" >/dev/null
	until_so 30 mesh_finds 1 greeter 3
	mesh_begin 1 cell pinger --rate 200 --method greet --duration 0 "greeter@${name[3]}" >/dev/null 2>&1
	LAST_NODE=${home[2]}/run browse browser.mjs
}

@test "it plots the scores and the latency of models" {
	load "$CELL_TOP/tests/integration/ml/churn"
	mesh_start 1
	dir=${home[1]} mesh_on 1 churn_start
	mesh_on 1 fill
	mesh_on 1 cell ml train customer
	mesh_on 1 fill 'end: 100, is_inverted: true'
	mesh_on 1 cell ml train customer
	mesh_on 1 judge
	browse models.mjs
}
