#!/usr/bin/env bats
# Chromium and axe-core judge the page of cell dashboard. `make check-dashboard` runs this.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/integration/site/steps"

judges=$CELL_BUILD/real/dashboard

setup_file() {
	mkdir -p "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" axe-core@4.14.1 playwright-core@1.66.1
	cp "$BATS_TEST_DIRNAME"/dashboard/*.mjs "$judges"
}
teardown() { site_close; }

# browse SCRIPT: against a dashboard on node 1
browse() {
	mesh_begin 1 cell -q dashboard --write --link >"$BATS_TEST_TMPDIR/link"
	until_so 30 test -s "$BATS_TEST_TMPDIR/link"
	mesh_on 1 node "$judges/$1" "$(command -v chromium)" "$(<"$BATS_TEST_TMPDIR/link")" "$judges" >&3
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
