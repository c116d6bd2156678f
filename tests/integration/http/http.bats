#!/usr/bin/env bats
# Routes at run time: what curl sends reaches a handler, and its replies come back.

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	MANIFEST='[uses]\ncelldb = all' http_app site "$BATS_TEST_DIRNAME/rest/site.c"
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown_file() { has_sanitizer || node_stop; }

# gives TEXT PATH [CURL-OPTION...]: the status, a blank, and the body
gives() {
	local got
	got=$(http_get "${@:2}" -w ' %{http_code}')
	got="${got##* } ${got% *}"
	[ "$got" = "$1" ] || { echo "got: $got"; false; }
}
header() { http_get "${@:2}" -o /dev/null -w "%header{$1}"; }
bad_fields() { http_get "$@" | jq -r '"\(.status) \([.errors[].field] | join(","))"'; }
whole() { http_get /totals | jq '.n // 0'; }
cancelled() { http_get /totals | jq '.failsAt // 0'; }
talk() { /usr/bin/python3 "$BATS_TEST_DIRNAME/rest/talk.py" "$url" "$@"; }

@test "path, query and a body of JSON or a form fill the request" {
	gives '200 {"id":7,"fullName":"a b+é","isGood":true,"tags":["x","y"],"page":{"size":3}}' \
		'/things/7?full_name=a+b%2B%C3%A9&isGood=true&tags=x&tags=y&page.size=3&id=8&utm=1&weight='
	gives '201 {"id":7,"fullName":"n","weight":"5"}' '/things/7?weight=5' --json '{"id":8,"fullName":"n"}'
	gives '201 {"id":7,"weight":"5"}' /things/7 -d '{"weight":5}' --http2-prior-knowledge
	gives '201 {"id":7,"fullName":"a&b","isGood":true}' /things/7 -d 'fullName=a%26b&isGood=on'
	gives '201 {"id":7,"isGood":true,"tags":["a","b"]}' '/things/7?isGood=True&tags=a' --json $'\xef\xbb\xbf{"tags":["b"]}'
	printf '\0\377' >photo
	gives '201 {"id":7,"fullName":"n","photo":"AP8="}' /things/7 -F fullName=n -F photo=@photo
	gives '204 ' /things/1 -X DELETE
}

@test "bad input gets a 4xx that names every bad field" {
	[ "$(header content-type /things/x)" = application/problem+json ]
	[ "$(bad_fields '/things/x?weight=y' --json '{"isGood":1,"page":{"sise":1},"tags":["a",2]}')" = \
		'400 weight,isGood,page.sise,tags[1],id' ]
	[ "$(bad_fields '/things/1?fullName=%ff&tags=%00&weight=%f')" = '400 fullName,tags,weight' ]
	[ "$(bad_fields /things/1 -d 'nmae=1')" = '400 nmae' ]
	local body
	for body in '{"fullName":"'$'\xff''"}' '{"fullName":"\ud800"}' '{"fullName":"\u0000"}' \
		'{"id":1' '[]' "$(printf '[%.0s' {1..5000})"; do
		[ "$(http_code /things/1 --json "$body")" = 400 ]
	done
	[[ $(http_get /things/1 -d code=long) == *'"status":400'*'Thing.code: '* ]]
	[[ $(http_get / --request-target '/things/1?fullName=é') == *'"status":400'*'ASCII as %XX'* ]]
	[[ $(http_get /visit -X OPTIONS -H 'Origin: http://a.test' -H 'Access-Control-Request-Method: POST') == *403*origins* ]]
	[ "$(http_code /things/1 -H 'Content-Type: text/xml' -d x)" = 415 ]
	[ "$(http_code /things/1 -H 'Content-Type: multipart/form-data; boundary=b' -d --b)" = 400 ]
	head -c 5000000 /dev/zero >large
	[ "$(http_code /things/1 --json @large)" = 413 ]
}

@test "an error shows the handler's own words, and nothing that it passed on" {
	gives '404 {"title":"Not Found","status":404,"code":"NOT_FOUND","detail":"no thing 404"}' /things/404
	gives '500 {"title":"Internal Server Error","status":500,"code":"INTERNAL"}' /visit -d wanted=99
	gives '403 {"title":"Forbidden","status":403,"code":"PERMISSION_DENIED"}' /things/403
	until_so 30 grep -rqF 'reason="the host is not listed"' "$CELL_RUNDIR/log"
	gives '204 ' /rows/1 -X PUT
	gives '409 {"title":"Conflict","status":409,"code":"ALREADY_EXISTS"}' /rows/1 -X PUT
	run cell call site row_put '{"id":1}'
	[[ $output == *vault_row* ]]
}

@test "headers, cookies and the status are members, and no text splits a header" {
	gives '202 {"text":"n|a b"}' /visit -H 'X-Note: n' -b 'xsession=1; session=a%20b; session=2' -d wanted=202
	[ "$(bad_fields /visit -d note=forged)" = '400 note' ]
	http_get /visit --json '{"text":"a\r\nX-Evil: 1;"}' -D head -o /dev/null
	grep -qi '^x-note: a%0D%0AX-Evil: 1;' head
	grep -qi '^set-cookie: session=a%0D%0AX-Evil:%201%3B; Path=/; HttpOnly; SameSite=Lax.$' head
	[[ $(header set-cookie /visit -X POST) == 'session=; '*'; Max-Age=0' ]]
}

@test "a service matches an API that somebody else designed" {
	gives '201 {"user":{"email":"a@b.org","userName":"ada","bio":null,"followers":0,"createdAt":"2016-02-18T03:22:56.000Z"}}' \
		/api/users --json '{"user":{"email":"a@b.org","userName":"ada","bio":null,"x":1,"createdAt":"2016-02-18T04:22:56+01:00"}}'
	[ "$(http_code /api/users --json '{"user":{"email":"a","userName":"b"}}')" = 422 ]
	[ "$(http_get /api/users --json '{"user":{"email":"a","userName":"b"}}' | jq -c '.errors | map_values(length)')" = \
		'{"email":1,"userName":1}' ]
	gives '422 {"errors":{"user":["is missing: the members go inside it"]}}' /api/users --json '{"email":"a@b.org"}'
}

@test "a raw member has the exact bytes and headers" {
	printf '{ "a":\0 1 }\r\n' | gzip >sent
	http_get /hook --json @sent -H 'Content-Encoding: gzip' -H 'X-Signature: a, b' -D head >got
	cmp sent got
	grep -qi '^x-signature: a, b' head
	grep -qi '^x-content-type-options: nosniff' head
}

@test "a cached reply has an ETag, and its repeat gets 304" {
	local tag
	tag=$(header etag /things/1)
	[ "$(header cache-control /things/1)" = 'public, max-age=300' ]
	gives '304 ' /things/1 -H "If-None-Match: \"other\", W/$tag"
	gives '200 {"id":2}' /things/2 -H "If-None-Match: $tag"
	[ "$(header cache-control /things/404)$(header cache-control /things/1 -X POST)" = '' ]
}

@test "uploads and downloads stream, in little memory" {
	local mib=${REST_STREAM_MIB:-32} pid before
	peak_kib() { awk '/^VmHWM/ { print $2 }' "/proc/$pid/status"; }
	pid=$(node_pids http)
	before=$(peak_kib)
	truncate -s "${mib}M" large
	printf abc >small
	gives "200 {\"text\":\"[3 t a.png image/png] [0  s\\\"l text/x] [0 u  ] $((mib * 1048576 + 3))\"}" /files/3 \
		-F title=t -F 'file=@large;filename=../a.png;type=image/png' -F 'file=@small;filename=s%22l;type=text/x' -F title=u
	gives "200 {\"text\":\"$((mib * 1048576))\"}" /blob -T large
	http_get "/blob?n=$((mib * 16))" -D head | { sleep 0.5; cmp - large; }
	grep -qi '^content-disposition: attachment; filename="a _b_.bin"; filename.=UTF-8..a%20%22b%22.bin' head
	(($(peak_kib) - before < 16384))
	[ "$(http_code /files/403 -F file=@large)" = 403 ]
	[ "$(bad_fields /files/1 -F flie=@large)" = '400 flie' ]
	[ "$(http_code /files/1 -F 'title=<large')" = 413 ]
}

@test "a transfer that breaks never looks whole" {
	local before
	before=$(cancelled)
	{ printf -- '--b\r\nContent-Disposition: form-data; name=file\r\n\r\n'; head -c 3000000 /dev/zero; } >broken
	[ "$(http_code /files/1 -H 'Content-Type: multipart/form-data; boundary=b' --data-binary @broken)" = 400 ]
	until_so 30 prints $((before + 1)) cancelled
	[ "$(http_code '/blob?n=2&failsAt=1')" = 409 ]
	run ! http_get '/blob?n=2&failsAt=2' -o /dev/null
}

@test "a stream of replies is server-sent events, and a client that leaves cancels it" {
	local before follower event='data: {"text":"a\n\nb"}'
	[ "$(http_get '/events?n=2')" = "$event"$'\n\n'"$event"$'\n\nevent: end\ndata: {}' ]
	[[ $(http_get '/events?n=2&failsAt=2') == "$event"$'\n\nevent: error\ndata: {"title":"Conflict"'*'"at 2"}' ]]
	before=$(cancelled)
	curl -sN --noproxy '*' -D head "$url/events?isEndless=1" >got 3>&- &
	follower=$!
	until_so 30 grep -qis '^content-type: text/event-stream' head
	kill "$follower"
	until_so 30 prints $((before + 1)) cancelled
}

@test "a stream both ways is a WebSocket" {
	local before
	[ "$(talk '/talk/5?tags=a' '{"fullName":"x"}' '{"weight":1}')" = $'{"id":5,"tags":["a"]}\n{"fullName":"x"}\nclose 1000' ]
	[ "$(talk /talk/5 '{"weight":2}' | tail -n 1)" = 'close 4403 too heavy' ]
	[ "$(talk /talk/5 '{"weight":true}' | tail -n 1)" = 'close 4400 weight: expected an integer, got true or false' ]
	before=$(whole)
	# These fill the stream's window, so replies are due when the close comes. No reply may
	# cancel the call then.
	mapfile -t many <<<"$(printf '{"fullName":"%0100d"}\n' {1..6000})"
	[ "$(talk /talk/5 "${many[@]}" close | tail -n 1)" = 'close 1000' ]
	until_so 30 prints $((before + 1)) whole
	[ "$(http_code /talk/5)" = 426 ]
}

@test "events and WebSockets end soon when their cell drains, so that a page connects again" {
	local follower talker
	curl -sN --noproxy '*' "$url/events?n=1&isEndless=1" >got 3>&- &
	follower=$!
	PYTHONUNBUFFERED=1 talk /talk/5 >talked 3>&- &
	talker=$!
	until_so 30 grep -q '^data' got
	until_so 30 grep -q '"id":5' talked
	cell -q retire site --drain 10m
	wait "$follower"
	wait "$talker"
	run -1 grep '^event' got
	[ "$(tail -n 1 talked)" = 'close 1001' ]
}
