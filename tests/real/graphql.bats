#!/usr/bin/env bats
# GraphQL's own implementation, audits and clients judge the door. `make check-graphql` runs this.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load "$CELL_TOP/tests/lib/http"

tools=$CELL_BUILD/real/graphql

esbuild() { "$tools/node_modules/.bin/esbuild" --log-level=warning --format=esm "$@"; }

setup_file() {
	mkdir -p "$tools"
	cd "$tools" || return
	cp -R "$BATS_TEST_DIRNAME"/graphql/{package.json,judges,page} .
	: >report
	npm install --silent --ignore-scripts --no-audit
	esbuild judges/*.ts --outdir=judges

	node_start
	export dir core
	install -D -m 644 -t "$dir/market/page" page/index.html
	esbuild --bundle --loader:.ttf=file --outdir="$dir/market/page" main=page/main.ts \
		editor=monaco-editor/editor/editor.worker.js \
		json=monaco-editor/languages/features/json/json.worker.js \
		graphql=monaco-graphql/esm/graphql.worker.js
	MANIFEST='[uses]\nauth = issue\n[sandbox]\nfiles = page' http_app market \
		"$BATS_TEST_DIRNAME/graphql/market.c" -Wl,-u,cell_issue_hash "$CELL_BUILD/lib/libcell-issue.a"
}

teardown_file() { node_stop; }

judge() {
	set -o pipefail
	DOOR=$url env -C "$tools" node "judges/$1.js" | tee -a "$tools/report"
}

@test "introspection and the SDL give the expected schema" {
	judge schema
}

@test "generated requests give the data and error paths of graphql-js" {
	judge compare
}

@test "all MUST and SHOULD audits of graphql-http pass" {
	judge audit
}

@test "the client of graphql-ws subscribes, with a token" {
	TOKEN=$(http_get /token -X POST | jq -r .text) judge subscribe
}

@test "GraphiQL shows the comments, completes a name, and runs each kind of operation" {
	CHROMIUM=$(command -v chromium) judge graphiql
}
