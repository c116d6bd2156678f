#!/usr/bin/env bats
# How a program on a port starts, falls ill and ends: see cell-services(7).
# shellcheck disable=SC2154,SC2016 # the helpers set $dir; cell-host expands $PORT

load port

teardown() { node_stop; }

site_run() {
	service_write "$dir/site" server.py 'port = http' "$@"
	cell -q run "$dir/site"
	url=$(cell http address)
}

advice_follow() {
	run -8 cell health site
	eval "${output##*if not: }"
	until_so 30 prints 200 http_code / -H 'Host: shop.test'
	cell -q health site
}

@test "the health path is asked with the site's host, also later" {
	node_start
	VARIABLES=SITE=shop.test service_write "$dir/site" server.py 'port = http' 'health = /up' 'ready-timeout = 5s'
	run ! cell run "$dir/site"
	[[ $output == *'GET /up with the host localhost answered 400'* ]]
	VARIABLES=SITE=shop.test site_run 'health = /up' '[deploy]' 'host = shop.test' 'acme = off'
	cell -q health site
	http_get /sicken
	until_so 60 eval 'cell health site 2>&1 | grep -q "GET /up with the host shop.test answered 400"'
	advice_follow
}

@test "a server that hangs is unhealthy, also without a health path" {
	node_start
	site_run
	run -28 http_get /hang --max-time 0.5
	until_so 90 eval 'cell health site 2>&1 | grep -q "answers no request"'
	advice_follow
}

@test "after an edit, cell run replaces an instance that still starts" {
	node_start
	service_write "$dir/site" server.py 'port = http' 'health = /raw?reply=' 'ready-timeout = 1h'
	run ! cell run --timeout 1s "$dir/site"
	service_write "$dir/site" server.py 'port = http'
	run -0 cell run --timeout 30s "$dir/site"
	[[ $output == *'site has changed: replacing instance'* ]]
}

@test "a drain finishes requests, and ends event streams and WebSockets" {
	node_start
	site_run 'drain-timeout = 1h'
	cd "$BATS_TEST_TMPDIR"
	http_get /endless -N >events 3>&- &
	listener=$! clients=()
	wire "GET /talk HTTP/1.1\r\n$websocket_head" >socket 3>&- &
	clients+=($!)
	http_get '/slow?wait=2' >slow 3>&- &
	clients+=($!)
	until_so 30 prints 3 eval 'cell call site cell.ops.v1.Ops/Load | jq -r .inFlight'
	until_so 30 grep -q 'data: 1' events
	cell -q retire site
	# curl's 18 is a reply that is not whole.
	wait "$listener" || cut=$?
	[ "$cut" = 18 ]
	for client in "${clients[@]}"; do wait "$client"; done
	[ "$(jq -r .target slow)" = '/slow?wait=2' ]
	grep -q 'HTTP/1.1 101' socket
}

@test "a reply without a length is not whole if the program ends" {
	node_start
	site_run 'drain-timeout = 100ms'
	cd "$BATS_TEST_TMPDIR"
	http_get /unending -N >rows 3>&- &
	until_so 30 grep -q 'row 1' rows
	cell -q retire site
	wait $! || cut=$?
	[ "$cut" = 18 ]
	for _ in 1 2 3; do
		until_so 30 prints 200 http_code /
		run ! http_get /crash -f
	done
}

@test "a gRPC stream that is cut ends with UNAVAILABLE" {
	node_start
	site_run 'drain-timeout = 100ms'
	cd "$BATS_TEST_TMPDIR"
	http_get '/unending?type=application/grpc' --http2-prior-knowledge -N -D fields >rows 3>&- &
	until_so 30 grep -q 'row 1' rows
	cell -q retire site
	wait $!
	grep 'grpc-status: 14' fields
}

@test "a line that needs a shell is refused, and the advice works" {
	node_start
	cd "$dir"
	VARIABLES="'J={\"a\":1}'" service_write site 'server.py ; ./unused' 'port = http'
	run ! cell run ./site
	[[ $output == *'needs a shell'* ]]
	sed -i "s|^exec = .*|${output##*write: }|" site/site.cell
	cell -q run ./site
	[ "$(cell exec site -- printenv J 2>&1)" = '{"a":1}' ]
}

@test "the instance ends with its program, and another takes its place" {
	node_start
	site_run
	first=$(seen .instance /)
	[[ $(http_code /exit -X POST) == 50[23] ]]
	until_so 30 prints 200 http_code /
	[ "$(seen .instance /)" != "$first" ]
}

@test "a cell in C and its commands reach a TCP service" {
	node_start
	service_write "$dir/counter" 'counter.py $PORT' 'port = tcp'
	cell -q run "$dir/counter"
	MANIFEST='[uses]\ncounter = tcp:7000' http_build caller "$sources/caller.c"
	cell -q run "$dir/caller"
	[ "$(cell call caller ask | jq -r .text)" = 'counted 3' ]
	run -0 cell exec caller -- /usr/bin/python3 -c 'import socket
peer = socket.create_connection(("counter", 7000))
peer.shutdown(socket.SHUT_WR)
print(peer.recv(64))'
	[[ $output == *'counted 0'* ]]
}

@test "a command calls the cells under [uses] in its cell's name, and no others" {
	node_start
	MANIFEST='[uses]\ncelldb = app macro\ngreeter = ops' http_build migrate "$sources/migrate.c"
	service_write "$dir/site" server.py 'port = http' '[uses]' 'greeter = ops'
	cell -q run "$dir/site"
	cell -q run "$dir/migrate"
	cell exec migrate -- sh -ec '/cell/migrate greeter; /cell/migrate greeter greeter'
	[ "$(cell db scan migrate/mark --json | jq .id | xargs)" = '1 2' ]
	run ! cell exec migrate -- /cell/migrate site
	[[ $output == *'migrate.cell has no [uses] site'* ]]
	run -0 cell exec site -- python3 -c 'import os, socket
for name in (b"greeter", b"migrate"):
    peer = socket.socket(socket.AF_UNIX)
    peer.connect(os.environ["CELL_RUNDIR"] + "/connect.sock")
    peer.sendall(name + b"\n")
    print(b"has no [uses]" in peer.recv(4096))'
	[[ $output == *$'False\nTrue' ]]

	cell exec migrate -- sh -c 'touch /state/begun; until [ -e /state/go ]; do sleep 0.05; done
		/cell/migrate greeter' 2>"$dir/said" 3>&- &
	until_so 30 test -e "$CELL_STATEDIR/migrate/begun"
	cell -q upgrade
	touch "$CELL_STATEDIR/migrate/go"
	wait $! || failed=$?
	[ "$failed" -gt 0 ]
	grep 'upgraded while this command ran' "$dir/said"
}

@test "h2c carries large bodies and trailers" {
	node_start
	mkdir "$dir/echo"
	cp "$(command -v http_echo)" "$dir/echo"
	printf '%s\n' 'printf "[http]\nlisten = 127.0.0.1:$PORT\n" >/state/http.conf' 'exec ./http_echo /state' >"$dir/echo/start"
	printf '%s\n' '[cell]' 'exec = sh start' 'port = h2c' 'health = /' '[sandbox]' 'files = .' >"$dir/echo/echo.cell"
	chmod -R a+rX "$dir/echo"
	cell -q run "$dir/echo"
	url=$(cell http address)
	[ "$(head -c 5000000 /dev/zero | http_get /count --data-binary @-)" = 5000000 ]
	# The reply begins although this request has not ended.
	run -0 wire 'POST /who HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n'
	[[ $output == 'HTTP/1.1 200'* ]]
	[ "$(http_get /large --http2-prior-knowledge | wc -c)" = 8388608 ]
	wire 'GET /pieces?2 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n' | grep -qa 'x-last: yes'
	run ! http_get /half -f
	printf '%s\n' '[serves]' 'needs-length = yes' >>"$dir/echo/echo.cell"
	cell -q run "$dir/echo"
	for how in --http1.1 --http2-prior-knowledge; do
		until_so 30 eval "echo 1234 | http_get /who -T - $how | grep -x 'content-length=5;'"
	done
}

@test "without a network namespace, the mode is refused or says what is open" {
	node_start 'sandbox = landlock'
	service_write "$dir/site" server.py 'port = http'
	run ! cell run "$dir/site"
	[[ $output == *"needs a network namespace"*"network = host"* ]]
	sed -i '1a network = host' "$dir/site/site.cell"
	run -0 cell run "$dir/site"
	url=$(cell http address)
	[ "$(seen .version /)" = 1 ]
	run -0 cell health site
	[[ $output == *'each process of this machine reaches its port'* ]]
}
