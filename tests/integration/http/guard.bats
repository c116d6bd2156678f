#!/usr/bin/env bats
# The front door trades credentials for tickets, on each kind of route.

load "$CELL_TOP/tests/integration/auth/club"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	printf '[http]\norigins = https://app.test *\n' | install -D /dev/stdin "$CELL_STATEDIR/http/http.conf"
	MANIFEST='[uses]\nauth = issue' http_app desk "$BATS_TEST_DIRNAME/door/desk.c" \
		-Wl,-u,cell_issue_hash "$CELL_BUILD/lib/libcell-issue.a"
}
teardown_file() { has_sanitizer || node_stop; }

# Each test has a user of its own.
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
	name=u$BATS_TEST_NUMBER
	token=$(issue)
	as=(-H "Authorization: Bearer $token")
	user="{\"text\":\"desk:$name\"}"
}

issue() { http_get /token -d "name=$name" "$@" | jq -er .text; }
revoke() { [ "$(http_code /ban -d "name=$name")" = 204 ]; }
header() { http_get "${@:2}" -o /dev/null -w "%{http_code} %header{$1}"; }
hold() { /usr/bin/python3 "$BATS_TEST_DIRNAME/door/hold.py" "$url" /talk "$@"; }
trades() { cell call auth cell.ops.v1.Ops/Stats | jq '[.methods[] | select(.method | endswith("/Trade")) | .calls | tonumber] | add // 0'; }

# rpc METHOD TYPE [CURL-OPTION...]: send an empty message, and print the reply with its headers
rpc() {
	printf '\0\0\0\0\0' | http_get "/cell.desk.v1.Desk/$1" -H "content-type: application/$2" \
		--data-binary @- --http2-prior-knowledge -iN "${@:3}"
}

# streams_open: a WebSocket, events and a stream of gRPC, each into the file of its name
streams_open() {
	hold "Sec-WebSocket-Protocol: bearer, $token" >socket 3>&- &
	streams=("$!")
	http_get /ticks -N "${as[@]}" >events 3>&- &
	streams+=("$!")
	rpc Ticks grpc "${as[@]}" >grpc 3>&- &
	streams+=("$!")
	for file in socket events grpc; do
		until_so 30 grep -qa "desk:$name" "$file"
	done
}

@test "a token names the user, and errors have the service's style" {
	[ "$(http_get /who "${as[@]}")" = "$user" ]
	[ "$(http_get /who -H "authorization: token $token")" = "$user" ]
	[ "$(http_get /who -H "X-API-Key: $token")" = "$user" ]
	[ "$(http_get /upload -d bytes "${as[@]}")" = "$user" ]
	[ "$(http_get /who)" = '{"why":"this needs a token, an API key or a login"}' ]
	[ "$(header www-authenticate /who)" = '401 Bearer' ]
	[ "$(header www-authenticate /who -H "Authorization: Bearer x$token")" = '401 Bearer error="invalid_token"' ]
	[ "$(http_code /who -H $'X-API-Key: \xff')" = 401 ]
	[ "$(http_code /who -b "cell_session=$token")" = 401 ]
	[ "$(header retry-after /busy -X POST "${as[@]}")" = '429 7' ]
	[ "$(http_get /files -X PUT "${as[@]}" -w ' %{http_code}')" = "{\"why\":\"the user lacks 'files:write'\"} 403" ]
	revoke
	until_so 30 prints 401 http_code /who "${as[@]}"
}

@test "an optional guard takes no user and an old cookie, but no bad token" {
	[ "$(http_get /maybe "${as[@]}")" = "$user" ]
	[ "$(http_get /maybe)" = '{"text":"nobody"}' ]
	[ "$(http_get /maybe -b cell_session=old)" = '{"text":"nobody"}' ]
	[ "$(http_code /maybe -H 'Authorization: Bearer old')" = 401 ]
}

@test "no credential reaches a guarded handler, and no session cookie any handler" {
	all=("${as[@]}" -H 'X-API-Key: key' -b 'a=1; cell_session=s' -H 'Accept:' -A '' -H 'Host: h')
	[ "$(http_get /heads "${all[@]}" | jq -r .text | sort | xargs)" = 'cookie: a=1 host: h' ]
	[ "$(http_get /open "${all[@]}" | jq -r .text | sort | xargs)" = \
		"authorization: Bearer $token cookie: a=1 host: h x-api-key: key" ]
}

@test "gRPC, gRPC-Web and Connect take the same credentials" {
	rpc Who grpc "${as[@]}" | grep -qa "desk:$name"
	rpc Talk grpc-web "${as[@]}" | grep -qa "desk:$name"
	rpc Who grpc | grep -qa '^grpc-status: 16'
	rpc Ticks grpc -H 'X-API-Key: old' | grep -qa '^grpc-message: the credential is wrong'
	[ "$(http_get /cell.desk.v1.Desk/Who --json '{}' "${as[@]}")" = "$user" ]
	[ "$(header www-authenticate /cell.desk.v1.Desk/Who --json '{}')" = '401 Bearer' ]
}

@test "no proxy may keep a guarded reply" {
	[ "$(header cache-control /who "${as[@]}")" = '200 private, no-cache' ]
	[ "$(header cache-control /maybe)" = '200 private, max-age=300' ]
	[ "$(header vary /maybe)" = '200 authorization, x-api-key, cookie' ]
	[ "$(header cache-control '/keep?text=max-age=9' "${as[@]}")" = '204 private, no-cache' ]
	[ "$(header cache-control '/keep?text=private,max-age=9' "${as[@]}")" = '204 private,max-age=9' ]
}

@test "a cookie writes only for our own pages and the listed ones" {
	cell -q auth add "$name" clerk <<<'correct horse'
	login=(/auth/login -d "username=$name" -d 'password=correct horse')
	[ "$(http_code "${login[@]}" -H 'Origin: https://other.test')" = 403 ]
	[ "$(http_code /auth/login --json "{\"username\": \"$name\", \"password\": \"correct horse\"}" \
		-H 'Origin: https://other.test')" = 200 ]
	[ "$(http_code "${login[@]}" -c jar)" = 200 ]
	put() { http_code /files -X PUT -b jar "$@"; }
	[ "$(put)" = 204 ]
	[ "$(put -H "Origin: $url")" = 204 ]
	[ "$(put -H 'Origin: https://proxy.test' -H 'Sec-Fetch-Site: same-origin')" = 204 ]
	[ "$(put -H 'Origin: https://app.test' -H 'Sec-Fetch-Site: cross-site')" = 204 ]
	[ "$(put -H 'Origin: https://other.test' --json '')" = 403 ]
	[ "$(put -H 'Origin: null')" = 403 ]
	[ "$(put -H "Origin: $url" -H 'Sec-Fetch-Site: same-site')" = 403 ]
	[ "$(http_code /who -b jar -H 'Origin: https://other.test')" = 200 ]
	[ "$(http_code /who -X POST "${as[@]}" -H 'Origin: https://other.test')" = 200 ]

	cookie="Cookie: cell_session=$(awk '/cell_session/ { print $NF }' jar)"
	[ "$(hold "$cookie" 'Origin: https://other.test')" = 403 ]
	hold "$cookie" "Origin: $url" >socket 3>&- &
	until_so 30 grep -q "$name" socket
	http_get /auth/logout -X POST -b jar
	wait $!
	grep -q '^close 4401' socket
}

@test "many requests share one trade" {
	before=$(trades)
	http_get '/who?[1-40]' --no-progress-meter --parallel --parallel-immediate "${as[@]}" >replies
	[ "$(grep -o "desk:$name" replies | wc -l)" = 40 ]
	[ "$(trades)" = $((before + 1)) ]
}

@test "more refusals than the door keeps cost no ticket" {
	http_get /who "${as[@]}"
	for i in {1..1100}; do
		printf 'next\nurl=%s/who\nnoproxy=*\nheader=X-API-Key:old%s\n' "$url" "$i"
	done | tail -n +2 | curl -sS -K - >replies
	[ "$(grep -o 'is wrong' replies | wc -l)" = 1100 ]
	before=$(trades)
	[ "$(http_get /who "${as[@]}")" = "$user" ]
	[ "$(trades)" = "$before" ]
}

@test "a door that stops ends its guarded streams, and does not crash" {
	hold "${as[1]}" >socket 3>&- &
	until_so 30 grep -q "desk:$name" socket
	cell -q restart http
	wait $!
	grep -q '^close 1001' socket
	[ "$(http_get /who "${as[@]}")" = "$user" ]
	run -1 grep -r 'http.*signal' "$CELL_RUNDIR/log"
}

@test "a revocation ends each kind of stream" {
	[ "$(hold)" = 401 ]
	streams_open
	revoke
	wait "${streams[@]}"
	why='the credential is wrong, expired or revoked'
	[ "$(<socket)" = "101"$'\n'"Sec-WebSocket-Protocol: bearer"$'\n'"$user"$'\n'"close 4401 $why" ]
	grep -A1 '^event: error' events | grep -q "$why"
	grep -qa 'grpc-status: 16' grpc
}

@test "routes and OpenAPI show the guards" {
	[ "$(cell http routes desk --json | jq -r '[.routes[] | select(.path | test("^/(files|maybe|open|keep)")) | .guard] | join("|")')" = \
		'files:write|protected|optional|' ]
	cell http openapi desk >api
	[ "$(jq -c '.components.securitySchemes | keys' api)" = '["apiKey","bearer","session"]' ]
	[ "$(jq -c '.paths | [.["/keep", "/maybe", "/open"].get.security | length]' api)" = '[3,4,0]' ]
}

@test "after a restart of auth, streams must reconnect, and calls go on" {
	streams_open
	node_kill auth
	wait "${streams[@]}"
	grep -q '^close 4503 .*reconnect' socket
	run -1 grep '^event:' events
	grep -qa 'grpc-status: 14' grpc
	[ "$(http_get /who -X POST "${as[@]}")" = "$user" ]
}

@test "a ticket that ends between the trade and the call is traded again" {
	streams_open
	exec {fd}<>"/dev/tcp/127.0.0.1/${url##*:}"
	printf '%s\r\n' 'POST /cell.desk.v1.Desk/Who HTTP/1.1' 'Host: h' "${as[1]}" 'Connection: close' \
		'Content-Type: application/json' 'Content-Length: 2' 'Expect: 100-continue' '' >&"$fd"
	read -r _ code _ <&"$fd"
	[ "$code" = 100 ]
	node_kill auth
	wait "${streams[@]}"
	printf '{}' >&"$fd"
	grep -qF "$user" <&"$fd"
}

@test "the door forgets a grant that the application may no longer give" {
	auth_conf '[issue]\ndesk = files:write'
	cell -q retire auth
	as=(-H "Authorization: Bearer $(issue -d grant=files:write)")
	[[ $(http_code /files -X PUT "${as[@]}") == 20? ]]
	auth_conf '[issue]\ndesk = other'
	cell -q retire auth
	until_so 10 prints 403 http_code /files -X PUT "${as[@]}"
}

@test "streams outlive their tickets, but not their token" {
	auth_conf '[auth]\nticket-life = 2s'
	cell -q retire auth
	token=$(issue -d life=6)
	as=(-H "Authorization: Bearer $token")
	streams_open
	wait "${streams[@]}"
	# The second trade and the third renew a ticket.
	[ "$(trades)" -ge 4 ]
	grep -q '^close 4401' socket
	grep -qa 'grpc-status: 16' grpc
}

@test "without auth a guarded route answers 503, and health says why" {
	cell -q disable auth
	until_so 30 prints 503 http_code /who "${as[@]}"
	[ "$(http_code /maybe)" = 200 ]
	run -8 cell health http
	[[ $output == *'the cell auth gives no tickets'* ]]
	grep -rq event=trade_failed "$CELL_RUNDIR/log"
	cell -q enable auth
	until_so 30 prints 200 http_code /who "${as[@]}"
	cell health http
}

@test "the routes of auth go with the last guard, unless they were added" {
	[ "$(http_code /auth/jwks.json)" = 200 ]
	cell -q forget desk
	until_so 30 prints 404 http_code /auth/jwks.json
	cell -q http add auth
	cell -q http routes
	[ "$(http_code /auth/jwks.json)" = 200 ]
}
