#!/usr/bin/env bats
# An application has a route that auth got later.

load "$CELL_TOP/tests/lib/http"

setup() { node_start; }
teardown() { node_stop; }

both_work() {
	local token
	token=$(http_get /auth/login -d username=ada -d password=long-enough | jq -er .access_token)
	[ "$(http_get /auth/remove -X POST -H "Authorization: Bearer $token" | jq -r .text)" = ours ]
	[ "$(http_get /auth/factor/begin -X POST -H "Authorization: Bearer $token" | jq -r .text)" = ours ]
}

@test "it keeps POST /auth/remove, and logins work, whichever cell came first" {
	skip_if_sanitized
	http_app own "$BATS_TEST_DIRNAME/own_route.c"
	cell -q auth add ada <<<long-enough
	both_work
	cell -q http add auth
	cell -q http remove own
	cell http routes auth | grep /auth/remove
	cell -q http add own
	both_work
	cell health http
}
