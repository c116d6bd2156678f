#!/usr/bin/env bats
# cache::cdn on servers, and in a copy of them: cache-cdn(7).
# shellcheck disable=SC2154 # the helpers set them

load kiosk
load ../backup/mesh

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mock_start .
}

teardown() {
	mocks_end
	mesh_stop
}

# kiosk_deploy N: on so many servers, with the mock as their CDN
kiosk_deploy() {
	sed 's/db::table/&(replicate = "raft")/' "$BATS_TEST_DIRNAME/kiosk.c" >kiosk.c
	dir=${home[1]} MANIFEST='[serves]\nremote = */*\n[uses]\ncache = app\ncelldb = app macro' \
		http_build kiosk "$PWD/kiosk.c"
	cell -q deploy "${home[1]}/kiosk" --instances "$1"
	put tea 1
	run -0 cell cache cdn "http://$mock"
}

# shares_on I: commands and requests go to that server
shares_on() {
	servers_at "$1"
	url=$(cell http address)
	is_shared /products/tea
}

@test "the setting of one server counts on all, and a purge outlasts the server that has stored it" {
	servers_new 1 2 3
	kiosk_deploy 3
	[[ $output == *'run: cell nucleus share cache'* ]]
	cell -q nucleus share cache
	has_cdn() { [ "$(cell cache --json | jq -r .cdn)" = "http://$mock/" ]; }
	for n in 3 2 1; do
		until_so 60 mesh_on $n has_cdn
		until_so 60 shares_on $n
	done
	put milk 1
	until_so 30 is_shared /products/milk
	tag=$(header xkey /products/milk | sed 's/.* //')

	echo 503 >status
	put milk 2
	until_so 30 grep -qs "$tag" refused
	servers_lose 1
	servers_at 2
	for n in 2 3; do mesh_on $n node_kill kiosk; done
	: >purges
	rm status
	until_so 60 grep -q "$tag" purges
}

@test "a copy shares no reply, and sends no purge" {
	servers_new 1
	kiosk_deploy 1
	until_so 60 shares_on 1
	echo 503 >status
	put tea 2
	until_so 30 test -s refused
	cell -q backup --mesh saved.tar
	servers_lose 1
	rm status
	: >purges

	servers_new 2
	cell -q restore --copy saved.tar
	until_so 60 put tea 3
	url=$(cell http address)
	until_so 60 prints 'private, no-cache' header cache-control /products/tea
	run ! cell cache cdn "http://$mock"
	[[ $output == *'cell restore --release egress'* ]]
	[ ! -s purges ]
}
