#!/usr/bin/env bats
# The door for pages: addresses, updates, forms, compression, event ids and subprotocols.

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	http_app browser "$BATS_TEST_DIRNAME/rest/browser.c"
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown_file() { has_sanitizer || node_stop; }

# header NAME PATH [CURL-OPTION...]: that header for a client that takes gzip. The body goes to a file.
header() { http_get "${@:2}" --compressed -o body -w "%header{$1}"; }
coding() { header content-encoding "$@"; }
submit() { http_get "$@" -H 'Accept: text/html,*/*;q=0.8'; }
talk() { PROTOCOLS=$1 python3 "$BATS_TEST_DIRNAME/rest/talk.py" "$url" /flip "${@:2}" | paste -sd '|'; }

@test "a handler gets the client's address, and no request can change it" {
	local own='{"client":"127.0.0.1"}' rpc=/cell.browser.v1.Browser/Who
	[ "$(http_get '/who?client=192.0.2.1' -H 'X-Forwarded-For: 192.0.2.1')" = "$own" ]
	[ "$(submit /who -d client=192.0.2.1)" = "$own" ]
	[ "$(http_code /who --json '{"client":"192.0.2.1"}')" = 400 ]
	[ "$(http_get $rpc --json '{"client":"192.0.2.1"}')" = "$own" ]
	# Its last field lacks as many bytes as the door would add.
	printf '\x0a\x01x\x7a\x0b' >short
	[ "$(http_code $rpc --data-binary @short -H 'Content-Type: application/proto')" = 400 ]
	[ "$(header cache-control /who)" = 'private, max-age=60' ]
}

@test "a handler names the field of any error" {
	[ "$(http_get '/who?text=taken' | jq -c '[.status, .errors]')" = '[409,[{"detail":"is taken","field":"text"}]]' ]
}

@test "a PATCH tells absent from null, false and an empty list" {
	[ "$(http_get /task -X PATCH --json '{}')" = '{}' ]
	[ "$(http_get /task -X PATCH --json '{"tags":[],"done":false}')" = '{"tagsSent":true,"doneSent":true}' ]
	[ "$(http_get /task -X PATCH --json '{"tags":null}')" = '{"tagsSent":true,"tagsNull":true}' ]
	[ "$(http_get /task -X PATCH -F done=off)" = '{"doneSent":true}' ]
	[ "$(http_code /task -X PATCH --json '{"tagsSent":true}')" = 400 ]
}

@test "a browser's form may have dates, boxes, empty inputs and buttons" {
	local form='email=&day=2031-01-06&at=2031-07-06T10:30&seats=&paid=yes&meals=a&meals=b&save=Save'
	local rest='"day":"2031-01-05T23:00:00Z","at":"2031-07-06T08:30:00Z","paid":true,"meals":["a","b"]}'
	[ "$(submit /book -d "$form")" = "{\"email\":\"\",$rest" ]
	[ "$(submit "/book?$form")" = "{\"email\":\"\",$rest" ]
	[ "$(http_get /form -d "$form")" = "{$rest" ]
	# shellcheck disable=SC2086 # a part for each input
	[ "$(http_get /form -F ${form//&/ -F } -F 'photo=@/dev/null;filename=')" = "{$rest" ]
	for button in cancel= cancel=Avbryt 'cancel.x=3&cancel.y=0'; do
		[ "$(http_get /book -d "$button")" = '{"cancel":true}' ]
	done
	[ "$(http_get /book -d cancel=false)" = '{}' ]
	[ "$(http_get /book -d 'meals[0]=a&cancel=false&cancel=own')" = '{"meals":["a"],"cancel":true}' ]
	[ "$(http_get /book -d "$form" | jq -c '[.errors[].field]')" = '["day","at","paid","save"]' ]
}

@test "a form's time follows the changes of the zone's clocks" {
	at() { http_get /form -d "at=$1" | jq -r '.at // .status'; }
	[ "$(at 2025-03-30T02:30)" = 2025-03-30T01:30:00Z ]
	[ "$(at 2025-03-30T03:00)" = 2025-03-30T01:00:00Z ]
	[ "$(at 2025-10-26T02:30)" = 2025-10-26T00:30:00Z ]
	[ "$(at 2025-10-26T03:00:01.5)" = 2025-10-26T02:00:01.500Z ]
	[ "$(at 2025-10-26T02:30Z)" = 2025-10-26T02:30:00Z ]
	[ "$(at 2025-02)" = 2025-01-31T23:00:00Z ]
	[ "$(at 2025-W01)" = 2024-12-29T23:00:00Z ]
	[ "$(at 2026-W53)" = 2026-12-27T23:00:00Z ]
	[ "$(at 2025-W53)" = 400 ]
	[ "$(at 2025-02-30)" = 400 ]
}

@test "large replies and downloads are compressed for a client that asks" {
	local gzip=(-H 'Accept-Encoding: gzip') tag
	http_get '/sheet?lines=200000' "${gzip[@]}" -o sheet.gz
	http_get '/twice?lines=50000' "${gzip[@]}" -o twice.gz --http2-prior-knowledge
	[ "$(wc -c <sheet.gz)" -lt 600000 ]
	gunzip sheet.gz twice.gz
	seq 200000 | cmp - sheet
	{ seq 50000; seq 50000; } | cmp - twice
	[ "$(coding '/sheet?lines=9')" = '' ]
	[ "$(coding '/sheet?lines=999' -I)" = gzip ]
	[ "$(coding '/sheet?lines=999' -H 'Accept-Encoding: gzip;q=0' -D head)" = '' ]
	grep -q '^vary: accept-encoding' head
	tag=$(header etag '/sheet?lines=999')
	[[ $tag == W/* ]]
	[ "$(http_code '/sheet?lines=999' "${gzip[@]}" -H "If-None-Match: $tag" -D head)" = 304 ]
	grep -q '^vary: accept-encoding' head
}

@test "secrets, ranges and replies to another site's page are not compressed" {
	local text pair foreign=(-H 'Sec-Fetch-Site: cross-site')
	text=$(printf %02000d 0)
	[ "$(coding "/book?email=$text" "${foreign[@]}")" = gzip ]
	[ "$(coding "/key?text=$text")" = '' ]
	grep -q "$text" body
	[ "$(coding '/sheet?lines=999' "${foreign[@]}")" = '' ]
	for pair in set-cookie:a=1 cache-control:no-transform etag:%221%22 accept-ranges:bytes content-type:image/png; do
		[ "$(coding "/sheet?lines=999&header=${pair%:*}&value=${pair#*:}")" = '' ]
		seq 999 | cmp - body
	done
}

@test "an event has its id, and Last-Event-ID brings it back" {
	[ "$(http_get '/news?id=a%0A%25' | head -2)" = $'id: a%0A%25+\ndata: {"id":"a\\n%+"}' ]
	[ "$(http_get '/news?id=first' -H 'Last-Event-ID: a%0A%25+' | head -1)" = 'id: a%0A%25++' ]
}

@test "a WebSocket gets the best subprotocol, and frames of both kinds" {
	[ "$(talk 'chat.v1, chat.v2' one binary:6162 '')" = 'protocol chat.v2|chat.v2|binary:6f6e65|ab|close 1000' ]
	[ "$(talk '' '')" = '|close 1000' ]
	[[ $(talk chat.v1 binary:ff) == *'|close 4500'* ]]
	run -0 http_get /flip -H 'Connection: upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Protocol: chat'
	[[ $output == *'"status":400'*'chat.v2, chat.v1'* ]]
	echo 'open sesame' | cell -q auth add ada
	key=$(cell -q auth key ada)
	[ "$(talk "bearer, $key, chat.v1" '')" = 'protocol chat.v1|chat.v1|close 1000' ]
	[ "$(talk "bearer, $key" '')" = 'protocol bearer||close 1000' ]
	run -0 http_get /flip -H 'Connection: upgrade' -H 'Upgrade: websocket' -H "Sec-WebSocket-Protocol: chat, bearer, $key"
	[[ $output == *'"status":400'*'chat.v2, chat.v1'* ]]
}

@test "the OpenAPI document and the client for a page follow the marks" {
	cell http openapi browser >api.json
	[ "$(jq -c '.paths | [.["/who", "/news"].get.parameters[].name]' api.json)" = '["text","id","last-event-id"]' ]
	cell generate browser -l typescript --browser -o api.ts
	grep -F 'tags?: string[] | null | undefined;' api.ts
	grep -F 'protocols: ["chat.v2", "chat.v1"],' api.ts
	grep -F 'socket<Blob | BufferSource | string, ArrayBuffer | string>' api.ts
}

@test "behind a listed proxy, the address is the last one that is no proxy's" {
	printf '[http]\nproxies = 127.0.0.1\n' >"$CELL_STATEDIR/http/http.conf"
	cell -q restart http
	until_so 30 prints '{"client":"192.0.2.2"}' http_get /who -H 'X-Forwarded-For: 192.0.2.1, 192.0.2.2, 127.0.0.1'
}
