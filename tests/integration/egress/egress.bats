#!/usr/bin/env bats
# A cell without a network calls web servers through egress. Each URL leads to a loopback port
# of servers.py, also where a refusal is expected. libcurl knows the name localhost by itself.
# shellcheck disable=SC2154 # setup_file exports the ports

load caller

setup_file() {
	local flags main libs
	! has_sanitizer || return 0
	compile_setup
	node_start
	export dir servers web second unlisted right other own closed
	project_enter "$dir/project" caller
	certificates_make
	/usr/bin/python3 "$BATS_TEST_DIRNAME/servers.py" 2>servers.log 3>&- &
	servers=$!
	until_so 30 test -e ports
	read -r web second unlisted right other own closed <ports

	# A proxy would show as a request to the unlisted server.
	mkdir "$CELL_RUNDIR/egress.cell.d"
	printf '[sandbox]\nenv = no_proxy=\n' >"$CELL_RUNDIR/egress.cell.d/proxy.conf"
	printf "env = %s=http://127.0.0.1:$unlisted\n" {http,https,all}_proxy >>"$CELL_RUNDIR/egress.cell.d/proxy.conf"
	caller_start http://127.0.0.1:{"$web","$second","$closed"} 127.0.0.1:{"$right","$other","$own"} \
		"http://localhost:$unlisted"
}

teardown_file() {
	[ -z "${servers:-}" ] || kill "$servers"
	node_stop
}

setup() {
	skip_if_sanitized
	cd "$dir/project" || return
	: >seen
}

@test "the functions of egress::client reach a listed host, over one connection and no proxy" {
	says '200 GET /a?q=a%20b%26%C3%A9 None None ' verbs '{"body": "a b&é"}'
	[ "$(cut -d' ' -f1,2 seen | xargs)" = "$web POST $web HEAD $web GET" ]
	gets '200 POST / k None text' "https://127.0.0.1:$right" text
	gets '404 ' "http://127.0.0.1:$web/404"
	first=$(gets '200 *' "https://127.0.0.1:$right/port")
	gets "$first" "https://127.0.0.1:$right/port"
	cell egress --json | jq -e '.callers[] | select(.cell == "caller") | .requests >= 7'
}

@test "an unlisted host, and a redirect to one, get no request" {
	gets "PERMISSION_DENIED 1 *\"hosts = http://127.0.0.1:$unlisted\"*" "http://127.0.0.1:$unlisted"
	gets 'PERMISSION_DENIED 1 *' "https://127.0.0.1:$web"
	gets 'PERMISSION_DENIED 2 *' "http://127.0.0.1:$web/302/http://127.0.0.1:$unlisted"
	gets 'PERMISSION_DENIED 2 *' "http://127.0.0.1:$web/302/file://$PWD/ports"
	gets 'INVALID_ARGUMENT *' "http://127.0.0.1:$web@127.0.0.1:$unlisted"
	[ "$(cut -d' ' -f1 seen | xargs)" = "$web $web" ]
}

@test "a listed name with a private address is refused, also from the pool, until that is listed" {
	gets 'PERMISSION_DENIED 3 *"hosts = 127.0.0.1/32"*' "http://localhost:$unlisted/new"
	cell call egress fetch "{\"url\": \"http://localhost:$unlisted/owner\"}"
	gets 'PERMISSION_DENIED 3 *"hosts = 127.0.0.1/32"*' "http://localhost:$unlisted/pooled"
	[ "$(cat seen)" = "$unlisted GET /owner" ]
	mkdir "$CELL_RUNDIR/caller.cell.d"
	printf '[sandbox]\nhosts = 127.0.0.1/32\n' >"$CELL_RUNDIR/caller.cell.d/hosts.conf"
	until_so 20 gets '200 *' "http://localhost:$unlisted"
}

@test "a redirect keeps the caller's headers only on the same server" {
	gets '200 POST /a k None text' "http://127.0.0.1:$web/307/%2Fa" text
	gets '200 GET /a None None ' "http://127.0.0.1:$web/302/http://127.0.0.1:$second/a" text
	gets 'RESOURCE_EXHAUSTED 5 *10 redirects*' "http://127.0.0.1:$web/302"
}

@test "a wrong certificate, an endless reply and a broken connection give typed errors" {
	gets 'FAILED_PRECONDITION 4 *' "https://127.0.0.1:$other"
	gets 'FAILED_PRECONDITION 4 *egress/authorities*' "https://127.0.0.1:$own"
	[ ! -s seen ]
	gets 'RESOURCE_EXHAUSTED 5 *8388608' "http://127.0.0.1:$web/endless"
	gets 'RESOURCE_EXHAUSTED 5 *headers' "http://127.0.0.1:$web/headers"
	says 'RESOURCE_EXHAUSTED 5 *' download '{"url": "/endless", "bytes": 2000000}'
	gets 'UNAVAILABLE 6 *' "http://127.0.0.1:$closed"
	gets '200 *' "http://127.0.0.1:$web"
	gets 'UNAVAILABLE 7 *' "http://127.0.0.1:$web/drop" once
	[ "$(grep -c drop seen)" -eq 1 ]
}

@test "the call's deadline ends a request and its connection" {
	says 'DEADLINE_EXCEEDED *' fetch "{\"url\": \"http://127.0.0.1:$web/silent\", \"ms\": 1000}"
	until_so 20 prints 0 sh -c 'cell egress --json | jq "[.callers[].running] | add"'
	[ ! -s seen ] || until_so 20 grep -q 'silent ended' seen
}

@test "bodies stream whole in both directions" {
	says '200 ' download '{"url": "/count/500000", "n": 500000}'
	sum=$(head -c 3000000 /dev/zero | sha256sum)
	says "200 ${sum%% *}" upload '{"n": 30}'
	says "200 ${sum%% *}" upload '{"n": 30, "bytes": 3000000}'
	says 'INVALID_ARGUMENT *upload_bytes*' upload '{"n": 2, "bytes": 150000}'
	says 'INVALID_ARGUMENT *upload_bytes*' upload '{"n": 2, "bytes": 250000}'
}
