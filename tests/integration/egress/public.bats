#!/usr/bin/env bats
# `hosts = *`, and a proxy. Everything runs in a network namespace that has only a loopback
# device, and its own /etc/hosts. So each address here, public or not, is our own server's.
# shellcheck disable=SC2154 # setup_file exports the ports

load caller

setup_file() {
	local flags main libs
	! has_sanitizer && unshare --net --mount true || return 0
	export dir pids web right closed NODE_IN
	cd "$BATS_FILE_TMPDIR" || return
	printf '%s\n' '11.0.0.1 feed.test xn--bcher-kva.test' '10.0.0.1 inner.test listed.test' >hosts
	chmod 644 hosts
	unshare --net --mount sh -ec 'mount --bind hosts /etc/hosts; ip link set lo up
		ip addr add 11.0.0.1/32 dev lo; ip addr add 10.0.0.1/32 dev lo; : >ready; exec sleep 900' 3>&- &
	pids=$!
	until_so 30 test -e ready
	NODE_IN="nsenter --net --mount --target $pids"
	compile_setup
	node_start
	project_enter "$dir/project" caller
	certificates_make
	for program in servers proxy; do
		SERVERS_ADDRESS=0.0.0.0 $NODE_IN env -C "$PWD" python3 "$BATS_TEST_DIRNAME/$program.py" 2>>servers.log 3>&- &
		pids="$pids $!"
	done
	until_so 30 test -e ports -a -e tunnels
	read -r web _ _ right _ _ closed <ports
	caller_start '*' "http://listed.test:$web" 10.0.0.0/8
	echo p@ss | cell -q secret set --cell egress proxy
}

teardown_file() {
	node_stop
	# shellcheck disable=SC2086 # several
	[ -z "${pids:-}" ] || kill $pids
}

setup() {
	skip_if_sanitized
	[ -n "${pids:-}" ] || skip "no network namespaces: for root only"
	cd "$dir/project" || return
	: >seen
	: >tunnels
}

# proxy_set PORT USER [LINE]
proxy_set() {
	printf '[proxy]\r\nurl = http://127.0.0.1:%s\r\nuser = %s\r\npassword-secret = proxy\r\n%s\r\n' "$@" |
		install -m 644 /dev/stdin "$CELL_STATEDIR/egress/egress.conf"
}

only_public_hosts_are_reached() {
	gets '200 *' "http://feed.test:$web/a"
	gets '200 *' "https://feed.test:$right/a"
	gets '200 *' "http://bücher.test:$web/a"
	gets '200 *' "http://11.0.0.1:$web/a"
	gets '200 *' "http://listed.test:$web/a"
	# This leaves a connection in the pool.
	cell call egress fetch "{\"url\": \"http://inner.test:$web/a\"}"
	for host in inner.test 10.0.0.1 localhost 127.0.0.1 '[::ffff:10.0.0.1]'; do
		gets 'PERMISSION_DENIED 3 *is not public' "http://$host:$web/private"
		gets 'PERMISSION_DENIED 3 *is not public' "http://feed.test:$web/302/http://$host:$web/private"
	done
	run -1 grep 'GET /private' seen
}

@test "a star allows public addresses and no others, also after a redirect" {
	only_public_hosts_are_reached
	[ ! -s tunnels ]
}

@test "a proxy gets the checked address under a star, and a listed host by name" {
	proxy_set 3128 ada
	only_public_hosts_are_reached
	diff <(sort -u tunnels) <(printf '%s\n' 11.0.0.1:{"$web","$right"} {inner,listed}.test:"$web" | sort)
	gets 'FAILED_PRECONDITION 4 *' "https://11.0.0.1:$right"
	gets 'UNAVAILABLE 6 *opens no tunnel*502*' "http://feed.test:$closed"
	cell health egress
}

@test "health shows a wrong proxy, and only direct hosts go around it" {
	proxy_set "$closed" ada 'direct = listed.test'
	gets "UNAVAILABLE 6 * $CELL_STATEDIR/egress/egress.conf*" "http://feed.test:$web"
	gets '200 *' "http://listed.test:$web/direct"
	proxy_set 3128 bob
	gets 'UNAVAILABLE 6 *another user*' "http://feed.test:$web"
	run ! cell health egress
	[[ $output == *'another user'* ]]
	proxy_set port ada
	gets 'FAILED_PRECONDITION *egress.conf:2*' "http://feed.test:$web"
	run ! cell health egress
	[[ $output == *egress.conf:2* ]]
	[ "$(cat seen)" = "$web GET /direct" ]
	install -m 644 "$CELL_TOP/tests/formats/egress-1.conf" "$CELL_STATEDIR/egress/egress.conf"
	gets '200 *' "http://feed.test:$web"
	cell health egress
}
