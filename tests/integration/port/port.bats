#!/usr/bin/env bats
# Unchanged servers behind the front door, on one node: see cell-services(7).
# shellcheck disable=SC2154,SC2016 # the helpers set $dir; cell-host expands $PORT

load port

setup_file() {
	node_start 'log = log'
	export dir core
	service_write "$dir/counter" 'counter.py $PORT' 'port = tcp'
	VARIABLES='CELL_DUPLEX=/other:/live ADDRESS=0.0.0.0' service_write "$dir/site" server.py 'port = http' 'health = /up' \
		'[uses]' 'counter = tcp:7000' '[serves]' 'duplex = /talk'
	cell -q run "$dir/counter"
	cell run "$dir/site" 2>"$dir/said"
	url=$(cell http address)
	export url
}
teardown_file() { node_stop; }

@test "a request arrives with its verb, its raw target and its body" {
	grep -q 'site is public at /' "$dir/said"
	[ "$(seen '[.method, .target]' '//a/../%2F%ff?x=%20&')" = '["GET","//a/../%2F%ff?x=%20&"]' ]
	[ "$(seen .target '/a?')" = '/a?' ]
	[ "$(seen .method / -X QUERY) $(seen .method / -X PURGE --http2-prior-knowledge)" = 'QUERY PURGE' ]
	head -c 3000000 /dev/urandom >"$BATS_TEST_TMPDIR/body"
	sum=$(sha1sum <"$BATS_TEST_TMPDIR/body")
	for how in --http1.1 --http2-prior-knowledge '-HTransfer-Encoding:chunked' '-HContent-Encoding:gzip'; do
		[ "$(seen .sha1 / --data-binary "@$BATS_TEST_TMPDIR/body" "$how")" = "${sum%% *}" ]
	done
	[ "$(seen .method / -X OPTIONS -H 'Origin: https://a.test' -H 'Access-Control-Request-Method: PUT')" = OPTIONS ]
	run -0 wire 'PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nX-Sum: 1\r\nCell-User: root\r\n\r\n'
	[[ $output == *'"trailers": [["x-sum", "1"]]'* ]]
}

@test "a body without a length gets one, and leaves no file" {
	for size in 0 5 65537 3000000; do
		for how in --http1.1 --http2-prior-knowledge '-HTrailer:x-sum'; do
			[ "$(head -c $size /dev/zero | seen_header 'length|encoding' /a -T - "$how")" = $size ]
		done
	done
	[ "$(seen_header 'length|encoding' /a -H 'Trailer: x-sum' -d hello)" = 5 ]
	until_so 10 prints '' find "/proc/$(node_pids http)/fd" -lname '*/#*'
}

# chunks_put PATH SIZE [HEADER]: a body without a length, and a trailer
chunks_put() {
	wire "PUT $1 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n${3:+$3\r\n}Transfer-Encoding: chunked\r\n\r\n$(
		printf '%x\\r\\n%0*d' "$2" "$2" 0)\r\n0\r\nX-Sum: 1\r\n\r\n"
}

@test "a WSGI server gets a length with each body, unless its manifest says no" {
	VARIABLES=SERVER=gunicorn service_write "$dir/wsgi" server.py 'port = http' '[serves]' 'prefix = /w' 'duplex = /w/talk'
	cell -q run "$dir/wsgi"
	for size in 5 70000; do
		sum=$(printf '%0*d' $size 0 | sha1sum)
		for type in text/plain application/grpc application/connect+json; do
			run -0 chunks_put /w $size "Content-Type: $type"
			[[ $output == *"[\"content-length\", \"$size\"]"*"${sum%% *}"* ]]
		done
		[[ $(chunks_put / $size) == *'"trailers": [["x-sum", "1"]]'* ]]
	done
	head -c 3000000 /dev/urandom >"$BATS_TEST_TMPDIR/body"
	sum=$(sha1sum <"$BATS_TEST_TMPDIR/body")
	for how in --http1.1 --http2-prior-knowledge; do
		[ "$(seen '[.sha1, (.headers[] | select(.[0] == "content-length")[1])] | join(" ")' /w -T - "$how" \
			-H 'Content-Type: application/grpc' <"$BATS_TEST_TMPDIR/body")" = "${sum%% *} 3000000" ]
	done
	[[ $(chunks_put /w/talk 5) == *'"trailers": [["x-sum", "1"]]'* ]]
	echo 'needs-length = no' >>"$dir/wsgi/wsgi.cell"
	cell -q run "$dir/wsgi"
	until_so 30 eval 'chunks_put /w 5 | grep -q x-sum'
	cell -q forget wsgi
}

@test "health names a cell that a TCP service's name leads back to" {
	VARIABLES=ADDRESS=0.0.0.0 service_write "$dir/bare" server.py 'port = http' '[uses]' 'counter = tcp:7000' \
		'[serves]' 'prefix = /bare'
	sed -i '1a proxy = no' "$dir/bare/bare.cell"
	run -8 cell run "$dir/bare"
	[[ $output == *'leads to this cell itself'* ]]
	run -8 cell health bare
	[[ $output == *'leads to this cell itself'*'only on 127.0.0.1'* ]]
	[ "$(http_code /bare)" = 200 ]
	sed -i s/0.0.0.0/127.0.0.1/ "$dir/bare/bare.cell"
	cell -q run "$dir/bare"
	until_so 30 cell -q health bare
	cell -q health site
	cell -q forget bare
}

@test "health says in plain words that a service's requests fail" {
	VARIABLES=VERSION=broken service_write "$dir/ill" server.py 'port = http' '[serves]' 'prefix = /ill'
	cell -q run "$dir/ill"
	http_get '/ill?[1-3]' >/dev/null
	until_so 30 eval 'cell health ill | grep -q "its last 3 HTTP requests failed: the program answered 500.*cell logs ill"'
	cell -q forget ill
}

@test "a stream's reply begins before its request ends" {
	for head in '/live/duplex HTTP/1.1' '/talk/duplex HTTP/1.1' '/duplex HTTP/1.1\r\nContent-Type: application/grpc+proto'; do
		run -0 wire "POST $head\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n" \
			$'3\r\ntwo\r\n0\r\n\r\n'
		[[ $output == 'HTTP/1.1 200'*one*two* ]]
	done
}

@test "a reply comes back with its headers, its length and its trailers" {
	[ "$(http_get '/zeros?size=5000000' | wc -c)" = 5000000 ]
	run -0 http_get '/zeros?size=7' -I
	[[ $output == *'set-cookie: a=1'*'set-cookie: b=2'*'content-length: 7'* ]]
	run -0 wire 'GET /events HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'
	[[ $output == *'data: 1'*'x-sum: 7'* ]]
	[ "$(http_get '/raw?reply=HTTP/1.1+103+A%0D%0A%0D%0AHTTP/1.0+200+OK%0D%0A%0D%0Auntil+closed')" = 'until closed' ]
	[ "$(http_code '/raw?reply=nonsense')" = 502 ]
	run ! http_get '/raw?reply=HTTP/1.1+200+OK%0D%0AContent-Length:+9%0D%0A%0D%0Acut'
}

@test "the door sets the forwarding headers, and no client can" {
	forged=(-H 'X-Forwarded-For: 10.0.0.1' -H 'X_Forwarded_For: 10.0.0.1' -H 'X.Real.IP: 10.0.0.1'
		-H 'Forwarded: for=10.0.0.1' -H 'Cell-User: root' -H 'CELL_USER_ROLES: admin'
		-H 'Script_Name: /a' -H 'Connection: x-forwarded-for, x-hop' -H 'X-Hop: 1' -H 'Api_Key: 1')
	[ "$(seen '.headers | map(.[0]) | join(" ")' / "${forged[@]}")" = \
		'host user-agent accept api_key x-forwarded-for x-forwarded-host x-forwarded-proto x-real-ip' ]
	[ "$(seen_header forwarded / "${forged[@]}" -H 'Host: a.test')" = '127.0.0.1|a.test|http' ]
}

@test "a request with two lengths is refused" {
	for more in 'Content-Length: 2' 'Content-Length: 1' 'Transfer-Encoding: chunked'; do
		run -0 wire "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n$more\r\n\r\n0\r\n\r\n"
		[[ $output == 'HTTP/1.1 400'* ]]
	done
}

@test "a WebSocket's bytes pass both ways" {
	run -0 wire "GET /talk HTTP/1.1\r\n$websocket_head" 'any frame'
	[[ $output == 'HTTP/1.1 101'*'s3pPLMBiTxaQ9kYGzzhZRbK+xOo='*'any frame' ]]
}

@test "the name of a TCP service does not lead to the caller's own port" {
	[ "$(http_get '/dial?host=counter&port=8080')" = OSError ]
	[ "$(http_get '/dial?host=localhost&port=8080&size=0')" = '' ]
}

@test "only a cell that lists a TCP service reaches it" {
	[ "$(http_get '/dial?host=counter&port=7000&size=3000000')" = 'counted 3000000' ]
	VARIABLES=PORT=3000 service_write "$dir/other" server.py 'port = http' '[serves]' 'prefix = /dial'
	cell -q run "$dir/other"
	[ "$(http_get '/dial?host=counter&port=7000')" = gaierror ]
	# These are the ports of the two other cells, and that of the door.
	for to in '127.0.0.1&port=8080' '127.1.0.1&port=7000' "127.0.0.1&port=${url##*:}"; do
		[ "$(http_get "/dial?host=$to")" = ConnectionRefusedError ]
	done
	[ "$(http_code /dial/../exit)" = 400 ]
	cell -q forget other
}

@test "a program that does not get ready is told why" {
	service_write "$dir/deaf" 'counter.py 9999' 'port = tcp' 'ready-timeout = 1s'
	run ! cell run "$dir/deaf"
	[[ $output == *'nothing listens on 127.0.0.1:8080; the program must take its port from $PORT'* ]]
	cell -q forget deaf
}
