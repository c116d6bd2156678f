#!/usr/bin/env bats
# gRPC, gRPC-Web and Connect, with curl as the client. `make check-grpc` has outside judges.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/http"

setup_file() {
	has_sanitizer && return
	node_start
	export dir core
	http_app echo "$BATS_TEST_DIRNAME/grpc/echo.c"
}

teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}

# envelopes TEXT...: each TEXT, which is short and may have escapes, in an envelope
envelopes() {
	local text
	for text; do
		printf '\0\0\0\0%b%b' "\\0$(printf %o "$(printf %b "$text" | wc -c)")" "$text"
	done
}

# post PATH TYPE [CURL-OPTION...]: send stdin, and print the reply's body with '.' for each control
# character. The file `headers` gets its headers and trailers. A bare METHOD is one of echo.
post() {
	local path=$1
	[[ $path == /* ]] || path=/cell.echo.v1.Echo/$1
	http_get "$path" -H "content-type: application/$2" --data-binary @- -D headers.crlf "${@:3}" >body
	tr -d '\r' <headers.crlf >headers
	LC_ALL=C tr -c ' -~' . <body
}

grpc() { post "$1" grpc --http2-prior-knowledge "${@:2}"; }
has() { grep -qxF "$1" headers; }
logged() { grep -rqF "$1" "$CELL_RUNDIR/log"; }

@test "gRPC has four kinds of call" {
	[ "$(envelopes '\n\02hi' | grpc Say)" = .......hi ]
	has 'grpc-status: 0'
	[ "$(envelopes '\n\02hi' | grpc Spell)" = .......h.......i ]
	[ "$(envelopes '\n\01a' '\n\01b' | grpc Join)" = .......ab ]
	[ "$(envelopes '\n\01a' '\n\01b' | grpc Chat)" = .......a.......b ]
	has 'grpc-status: 0'
}

@test "gRPC-Web has its status in the body, also in base64" {
	[ "$(envelopes '\n\02hi' | post Spell grpc-web)" = '.......h.......i.....grpc-status: 0..' ]
	envelopes '\n\02hi' | base64 -w0 | post Say grpc-web-text >text
	[ "$(base64 -d text | LC_ALL=C tr -c ' -~' .)" = '.......hi.....grpc-status: 0..cost: 7..' ]
}

@test "Connect takes JSON, alone and in streams" {
	[ "$(echo '{"text": "hi", "newer": 1}' | post Say json)" = '{"text":"hi"}' ]
	has 'trailer-cost: 7'
	[ "$(post Say json </dev/null)" = '{}' ]
	[ "$(envelopes '{"text":"a"}' '{"text":"b"}' | post Join connect+json)" = '.....{"text":"ab"}.....{}' ]
	[[ $(echo '{"text": 5}' | post Say json) == '{"code":"invalid_argument","message":"Note.text: '* ]]
	[[ $(echo '{}' | post Spell json) == *'"status":415'*application/connect+json* ]]
}

@test "metadata, an error's text and its details reach the client" {
	envelopes '\n\04fail' | grpc Say -H 'team: red' -H 'key-bin: AAE='
	[ "$(grep -v '^date:\|^content-\|^HTTP' headers)" = "$(printf '%s\n' 'team: red' 'key-bin: AAE' '' \
		'grpc-status: 5' 'grpc-message: 100%25 "gone"' "grpc-status-details-bin: $(
			printf '\10\5\22\13%s\32\43\n\35%s\22\2\10\1' '100% "gone"' type.googleapis.com/shop.Hint |
				base64 -w0 | tr -d =
		)" 'cost: 7')" ]
	[ "$(echo '{"text":"fail"}' | post Say json)" = \
		'{"code":"not_found","message":"100% \"gone\"","details":[{"type":"shop.Hint","value":"CAE"}]}' ]
	grep -q '^HTTP/1.1 404' headers
	[[ $(echo '{}' | post Say json -H "a: $(printf %016381d 0)") == *'the metadata has over 16384 bytes'* ]]
}

@test "an error that the handler only passes on shows its status alone" {
	[ "$(echo '{"text":"pass"}' | post Say json)" = '{"code":"internal","message":"INTERNAL"}' ]
	until_so 30 logged 'reason="table users is broken"'
}

@test "the client's deadline ends a call" {
	envelopes '\n\05sleep' | grpc Say -H 'grpc-timeout: 50m'
	has 'grpc-status: 4'
	[[ $(echo '{"text":"sleep"}' | post Say json -H 'connect-timeout-ms: 50') == *deadline_exceeded* ]]
	envelopes '' | grpc Say -H 'grpc-timeout: soon'
	has 'grpc-message: the header grpc-timeout is malformed'
}

@test "gzip works both ways, up to the limit" {
	printf '{"text":"%02000d"}' 0 >long
	gzip <long | post Say json -H 'content-encoding: gzip' >/dev/null
	has 'content-encoding: gzip'
	gunzip <body | cmp - long
	[[ $(head -c 5M /dev/zero | gzip | post Say proto -H 'content-encoding: gzip') == *resource_exhausted* ]]
	envelopes '' | grpc Say -H 'grpc-encoding: br'
	has 'grpc-status: 12'
	has 'grpc-accept-encoding: gzip'
}

@test "a request that breaks off is cancelled, and never complete" {
	{ envelopes '\n\03cut' && printf '\0\0'; } | grpc Join
	has 'grpc-status: 13'
	envelopes '\n\05after' | grpc Join
	until_so 30 logged "join of 'after' is whole"
	run -1 logged "join of 'cut' is whole"
}

@test "a refusal reaches a client that is still sending" {
	{ until_so 30 grep -qs 'grpc-status: 12' headers.crlf && envelopes ''; } |
		http_get /no.Such/Method --http2-prior-knowledge -H 'content-type: application/grpc' \
			-X POST -T . -D headers.crlf
}

@test "only marked methods can be called or seen" {
	envelopes '' | grpc Conspire
	has 'grpc-status: 12'
	[[ $(echo '{}' | post Conspire json) == *'"status":404'* ]]
	for version in v1 v1alpha; do
		envelopes ':\0' '"\021cell.echo.v1.Echo' |
			grpc "/grpc.reflection.$version.ServerReflection/ServerReflectionInfo" >shown
		grep -q 'grpc.health.v1.Health.*Note.*Spell' shown
		run -1 grep -i 'conspire\|plan' shown
	done
}

@test "a member that is bound to a header cannot be served by rpc, and an idle guard is named" {
	sed 's/"echo"/"forged"/; 0,/const char .text;/s//[[http::header("X-User"), validate::length(1)]] &/' \
		"$BATS_TEST_DIRNAME/grpc/echo.c" >forged.c
	run -0 http_build forged "$PWD/forged.c" -Wno-error
	[ "$(grep -c "warning: .*nothing checks the guard of 'text'; add validate::checked" <<<"$output")" = 2 ]
	run ! cell run "$dir/forged"
	[[ $output == *": 'text' is bound to a header or cookie"* ]]
}

@test "health tells whether a service's cell answers" {
	health() { echo "{\"service\": \"$1\"}" | post /grpc.health.v1.Health/Check json; }
	[ "$(health '')" = '{"status":"SERVING"}' ]
	[ "$(health cell.echo.v1.Echo)" = '{"status":"SERVING"}' ]
	[[ $(health cell.no.v1.No) == *not_found* ]]
	cell -q disable echo
	[ "$(health cell.echo.v1.Echo)" = '{"status":"NOT_SERVING"}' ]
}

@test "a watch of health ends when the server stops" {
	envelopes '{"service":"no"}' | post /grpc.health.v1.Health/Watch connect+json -N >said 3>&- &
	until_so 30 grep -qs SERVICE_UNKNOWN body
	cell -q retire http
	wait $!
	grep -q 'NOT_SERVING.*"unavailable"' said
}
