#!/usr/bin/env bats
# Routes by host name, on one node.
# shellcheck disable=SC2154 # the helpers set $wired

load site/site

setup() { mesh_start_wired 1; }

who() { at_door 1 "$1" /page | jq -r '.cell // .status'; }

@test "each host has its own routes, and the others work as before" {
	page_deploy shop "host = shop.example.org www.example.org"
	[ "$(who other.test)" = 404 ]
	page_deploy blog "host = blog.test"
	page_deploy plain ""
	[ "$(who shop.example.org) $(who WWW.example.org:80) $(who blog.test)" = "shop shop blog" ]
	[ "$(who other.test)" = plain ]
	[ "$(cell http routes blog --json | jq -c '.routes[].hosts')" = '["blog.test"]' ]
	run -0 cell http routes
	[[ $output == *HOSTS*blog.test* ]]

	run ! page_deploy rival "host = www.example.org"
	[[ $output == *"www.example.org: the cell shop has the route GET /page already"* ]]
	run ! cell http openapi
	[[ $output == *"for different hosts; name one"* ]]
	cell http openapi blog | jq -e '.paths["/page"]'

	# No public CA would give these names a certificate.
	run -0 cell http sites
	[[ $output == *"blog.test "*"public CAs refuse this name"* ]]
	[ "$(cell http address --json | jq '.urls | length')" = 1 ]
	door_is_well 1
}

@test "a rollback brings the host back, and it lasts over a restart of the door" {
	page_deploy shop "host = old.test"
	page_deploy shop "host = new.test"
	until_so 10 prints 404 who old.test
	[ "$(who new.test)" = shop ]
	cell -q rollout undo shop
	until_so 10 prints 404 who new.test
	cell -q restart http
	[ "$(who old.test)" = shop ]
	cell -q forget shop
	until_so 10 prints '{"sites":[]}' eval 'cell http sites --json | jq -c .'
}

@test "routes with a host are read in format 1" {
	mkdir -p "$CELL_STATEDIR/http"
	cp "$CELL_TOP/tests/formats/routes-1-site" "$CELL_STATEDIR/http/routes"
	[ "$(cell http routes --json | jq -c '[.routes[] | .path, .hosts]')" = '["/page",["shop.test"]]' ]
	run -0 cell http sites
	[[ $output == *"shop.test "*"acme is off"* ]]
}

@test "the door finishes a request although the node is told twice to stop" {
	page_deploy shop "host = shop.test"
	url=$(cell http address)
	mesh_begin 1 at_door 1 shop.test '/page?ms=3000' >"$BATS_TEST_TMPDIR/answer"
	request=$begun
	until_so 10 eval "${wired[1]} ss -Htn state established | grep -q ${url##*:}"
	mesh_begin 1 cell -q call http Close '{"drain_ms": 20000}'
	until_so 10 eval "! ${wired[1]} ss -Hltn | grep -q ${url##*:}"
	cell -q down --drain 20s
	mesh_await "$request"
	[ "$(jq -r .cell "$BATS_TEST_TMPDIR/answer")" = shop ]
}
