#!/usr/bin/env bats
# Host names of bootstrap nodes. The nodes have a network, an /etc/hosts and a name server of
# their own, so no question leaves the test.

load "$CELL_TOP/tests/lib/dht"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	dht_namespace
	: >hosts
	echo 'hosts: files dns' >nsswitch.conf
	printf 'nameserver 127.0.0.53\noptions timeout:30 attempts:5\n' >resolv.conf
	cat >apart <<-SH
		#!/bin/sh -e
		for file in hosts nsswitch.conf resolv.conf; do
			[ ! -e /etc/\$file ] || mount --bind $PWD/\$file /etc/\$file
		done
		exec "\$@"
	SH
	chmod 755 apart
	NODE_IN="$NODE_IN unshare --mount $PWD/apart"
	$NODE_IN true 2>/dev/null || skip "no mount namespaces: for root only"
	dht_up 1
	on 1 dht bootstrap --listen 127.0.0.2
	dht_up 2
}

teardown() {
	[ -z "${server:-}" ] || kill "$server"
	dht_stop
}

# The command may look names up, too.
on() { CELL_RUNDIR=$dir/$1 $NODE_IN cell "${@:2}"; }

says() { [[ $(on 2 health dht 2>&1) == *"$1"* ]]; }

@test "a name without an address does not stop the others" {
	echo '127.0.0.2 seed.test' >hosts
	refused 3 "host 'gone.test': " 2 bootstrap gone.test lost.test
	[ "$(on 2 dht --json | jq -r .address)" = "" ]
	refused 0 "host 'gone.test': " 2 bootstrap gone.test seed.test
	stat_is 2 peers 1
	on 2 health dht
}

@test "a name server that never answers holds up neither other names nor calls" {
	echo '127.0.0.2 seed.test' >hosts
	$NODE_IN /usr/bin/python3 -uc 'import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("127.0.0.53", 53))
print("ready")
while s.recv(512): print("asked")' >asked 3>&- &
	server=$!
	until_so 20 grep -q ready asked
	on 2 dht bootstrap slow.test seed.test
	until_so 20 grep -q asked asked
	[ "$(on 2 dht put k v)" = "stored on 2 nodes, sequence 1" ]
	dht_down 2
	dht_up 2
	gives 2 k v
	until_so 20 stat_is 2 peers 1
}

@test "a name is looked up again after a restart" {
	echo '127.0.0.2 seed.test' >hosts
	on 2 dht bootstrap seed.test
	grep -qx 'bootstrap = seed.test:7511' "$dir/2/state/dht/joined"
	dht_down 2
	on 1 dht leave
	on 1 dht bootstrap --listen 127.0.0.3
	echo '127.0.0.3 seed.test' >hosts
	dht_up 2
	until_so 20 stat_is 2 peers 1
}

@test "a name of dht.conf is followed when it appears and when it moves" {
	dht_conf 2 'bootstrap = seed.test' 'serve = no'
	on 2 run dht || [ $? -eq 8 ] # the first lookup may have failed already
	until_so 20 says "no peer of the DHT answers; host 'seed.test': "
	echo '127.0.0.2 seed.test' >hosts
	until_so 40 stat_is 2 peers 1
	on 1 dht leave
	on 1 dht bootstrap --listen '[::1]'
	on 1 dht put k v
	echo '::1 seed.test' >hosts
	until_so 60 gives 2 k v
	until_so 20 on 2 health dht
}
