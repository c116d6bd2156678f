#!/usr/bin/env bats
# A program's own sockets reach the hosts of its manifest. Everything runs in a network namespace
# that has only a loopback device, and its own /etc/hosts. So each address is our own server's.
# shellcheck disable=SC2154 # node_start sets $dir

load caller

setup_file() {
	export dir pids NODE_IN
	cd "$BATS_FILE_TMPDIR" || return
	printf '%s\n' '11.0.0.1 feed.test a.cdn.test' '10.0.0.1 db.internal inner.test' \
		'127.0.0.1 localhost near.internal' >hosts
	chmod 644 hosts
	unshare --net --mount sh -ec 'mount --bind hosts /etc/hosts; ip link set lo up
		ip addr add 11.0.0.1/32 dev lo; ip addr add 10.0.0.1/32 dev lo
		ip addr add fd00::5/128 dev lo; : >ready; exec sleep 900' 3>&- &
	pids=$!
	until_so 30 test -e ready
	NODE_IN="nsenter --net --mount --target $pids"
	node_start 'log = log'
	mkdir -m 755 "$dir/app"
	cd "$dir/app" || return
	certificates_make
	for program in sockets proxy; do
		$NODE_IN env -C "$PWD" python3 "$BATS_TEST_DIRNAME/$program.py" 2>>servers.log 3>&- &
		pids="$pids $!"
	done
	until_so 30 test -e seen -a -e tunnels
	cp "$(command -v shop_cell)" .
	cat >echo.py <<-'PY'
		import socket, sys
		server = socket.create_connection((sys.argv[1], int(sys.argv[2])))
		reply = server.makefile("rb")
		assert reply.readline() == b"ready\n"
		server.sendall(sys.stdin.buffer.read())
		server.shutdown(socket.SHUT_WR)
		sys.stdout.buffer.write(reply.read())
	PY
	cat >start <<-'SH'
		#!/bin/sh
		curl -sS --cacert authority.pem https://feed.test http://inner.test
		exec ./shop_cell
	SH
	chmod 755 start
	cat >shop.cell <<-'INI'
		[cell]
		exec = start
		[sandbox]
		files = shop_cell echo.py authority.pem
		report-denied = no
		hosts = feed.test http://*.cdn.test http://inner.test
		hosts = tcp://db.internal:5432 tcp://10.0.0.1:25 tcp://near.internal:5432 tcp://localhost:5432 tcp://[::1]:26
		hosts = tcp://[fd00::5]:27
	INI
	cell -q run ./shop.cell
}

teardown_file() {
	node_stop
	# shellcheck disable=SC2086 # several
	[ -z "${pids:-}" ] || kill $pids
}

setup() {
	cd "$dir/app" || return
	: >seen
}

inside() { cell exec shop -- "$@"; }
logged() { cell logs shop | grep -q -- "$1"; }

@test "an instance reaches a listed host with TLS, and its log has each refusal" {
	until_so 20 logged 'hello feed.test'
	until_so 20 logged 'event=host_refused host=inner.test port=80 .*hosts = 10.0.0.1/32'
	cell call shop add '{}'
}

@test "names, stars and addresses are forwarded, with all bytes and each side's end" {
	run -0 inside curl -sS http://a.cdn.test
	[[ $output == *'hello a.cdn.test' ]]
	head -c 3000000 /dev/urandom >bytes
	inside python3 echo.py db.internal 5432 <bytes >echoed
	cmp bytes echoed
	[ "$(echo mail | inside python3 echo.py 10.0.0.1 25)" = mail ]
	[ "$(echo own | inside python3 echo.py localhost 5432)" = own ]
	[ "$(echo six | inside python3 echo.py ::1 26)" = six ]
	[ "$(xargs <seen)" = 'a.cdn.test 10.0.0.1:5432 10.0.0.1:25 127.0.0.1:5432 ::1:26' ]
}

@test "no other server gets a connection" {
	run -6 inside curl -sS http://unlisted.test
	[[ $output == *'event=host_refused host=unlisted.test'* ]]
	run ! inside curl -sS http://feed.test
	[[ $output == *'add \"hosts = tcp://feed.test:80\"'* ]]
	run ! inside python3 echo.py near.internal 5432
	[[ $output == *'is not public'* ]]
	run ! inside python3 echo.py db.internal 25
	run ! inside python3 echo.py 10.0.0.1 5432
	run ! inside curl -sS http://11.0.0.1
	run ! inside curl -sS http://127.0.0.1
	[ ! -s seen ]
}

@test "a listed host does not lead to the program's own port" {
	run -0 inside python3 - <<-'PY'
		import errno, socket
		own = socket.create_server(("::", 8080), family=socket.AF_INET6, dualstack_ipv6=True)
		for host in "feed.test", "a.cdn.test", "db.internal", "10.0.0.1", "fd00::5", "127.0.0.1", "::1":
		    try:
		        socket.create_connection((host, 8080))
		        print(host, "reached")
		    except OSError as error:
		        assert error.errno == errno.ENETUNREACH, error
	PY
	[ "$(grep reached <<<"$output" | xargs)" = '127.0.0.1 reached ::1 reached' ]
}

@test "the proxy of egress.conf carries the connections" {
	echo p@ss | cell -q secret set --cell egress proxy
	printf '[proxy]\nurl = http://127.0.0.1:3128\nuser = ada\npassword-secret = proxy\n' |
		install -m 644 /dev/stdin "$CELL_STATEDIR/egress/egress.conf"
	[ "$(inside curl -sS --cacert authority.pem https://feed.test)" = 'hello feed.test' ]
	[ "$(cat tunnels)" = feed.test:443 ]
	rm "$CELL_STATEDIR/egress/egress.conf"
}

@test "a copy sends nothing" {
	install -D /dev/stdin "$CELL_STATEDIR/backup.shipped/held" <<<'copy egress network'
	cell upgrade
	run ! inside python3 echo.py db.internal 5432
	[[ $output == *'this is a copy'* ]]
	cell -q retire shop
	cell call shop add '{}'
	until_so 20 logged 'host=feed.test port=443 .*this is a copy'
	[ ! -s seen ]
}
