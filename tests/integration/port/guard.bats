#!/usr/bin/env bats
# A guard before an unchanged server, and typed routes beside it: see cell-services(7).
# shellcheck disable=SC2154 # the helpers set $dir

load port
load "$CELL_TOP/tests/integration/auth/club"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	service_write "$dir/site" server.py 'port = http' '[serves]' 'guard = /account' 'guard = /admin staff'
	cell -q run "$dir/site"
	url=$(cell http address)
	export url
	cell -q auth add ada staff <<<'correct horse'
	cell -q auth add bob <<<'correct horse'
}
teardown_file() { has_sanitizer || node_stop; }
setup() { skip_if_sanitized; }

# login USER: the curl options in $as carry that user's session
login() {
	as=(-b "$BATS_TEST_TMPDIR/$1")
	http_get /auth/login -f -c "${as[1]}" -o /dev/null -H 'content-type: application/json' \
		-d "{\"username\": \"$1\", \"password\": \"correct horse\"}"
}

@test "the program gets the user of a guarded path, and never the credential" {
	[ "$(http_code /) $(http_code /accounts) $(http_code /account) $(http_code /admin/a)" = '200 200 401 401' ]
	login bob
	[ "$(seen_header 'cell.user|cookie' /account "${as[@]}" -H 'Cell_User: ada')" = bob ]
	[ "$(seen_header 'cell.user|cookie' / "${as[@]}" -H 'Cell-User: ada')" = '' ]
	[ "$(http_code /admin "${as[@]}")" = 403 ]
	login ada
	[ "$(seen_header '^cell-user(-roles)?$' /admin "${as[@]}")" = 'ada|staff' ]
	[ "$(http_code /admin "${as[@]}" -d a -H 'Origin: https://other.test')" = 403 ]
	[ "$(cell http routes site --json | jq -c '[.routes[] | .guard // ""]')" = '["","protected","staff"]' ]
}

@test "no spelling of a path gets around its guard" {
	for path in /%61dmin /ADMIN/ /admin.json '/admin?a'; do
		[ "$(http_code "$path")" = 401 ]
	done
	for path in //admin /./admin /a/../admin /a/%2e%2E/admin /%2Fadmin /%2561dmin '/;a/admin' '/\admin' /%c0%afadmin; do
		[ "$(http_code "$path")" = 400 ]
	done
	run ! cell call site pass "{\"method\": \"GET\", \"target\": \"$(printf /admin | base64)\", \"is_last\": true}"
	[[ $output == *'/admin needs a user'* ]]
}

@test "a typed route takes its verb and path from the program" {
	[ "$(seen .version /page)" = 1 ]
	http_app page "$CELL_TOP/tests/integration/http/site/page.c"
	[ "$(seen .cell /page) $(seen .method /page -X POST) $(seen .target /page/a)" = 'page POST /page/a' ]
}
