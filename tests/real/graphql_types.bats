#!/usr/bin/env bats
# graphql-js and Relay judge unions and interfaces. `make check-graphql` runs this.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load "$CELL_TOP/tests/lib/http"

tools=$CELL_BUILD/real/graphql_types

setup_file() {
	mkdir -p "$tools"
	cd "$tools" || return
	cp -R "$BATS_TEST_DIRNAME"/graphql_types/. "$BATS_TEST_DIRNAME/graphql/judges/door.ts" .
	npm install --silent --ignore-scripts --no-audit
	node_modules/.bin/esbuild --log-level=warning --format=esm ./*.ts --outdir=.
}

setup() {
	node_start
	cd "$tools" || return
}

teardown() { node_stop; }

serve() { http_app "$1" "$CELL_TOP/tests/integration/graphql/$1.c"; }

@test "the Star Wars schema is that of graphql-js, and gives its answers" {
	serve galaxy
	DOOR=$url node galaxy.js >&3
}

@test "Relay compiles @refetchable and @deleteRecord, and its store follows them" {
	serve fleet
	cell graphql schema >relay/schema.graphql
	rm -rf relay/__generated__
	(cd relay && ../node_modules/.bin/relay-compiler --noWatchman relay.config.json)
	DOOR=$url node relay.js
}
