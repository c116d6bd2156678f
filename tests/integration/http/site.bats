#!/usr/bin/env bats
# A site on three servers: one certificate for all, and no request lost when one leaves.
# shellcheck disable=SC2154 # the helpers set $name, $ip and $home

load site/site

host=shop.example.org

setup() {
	mesh_switch
	pebble_start
	servers_start 3
}

serials() { for i; do site_serial "$i" $host; done | sort -u; }
ready_at() { site_get "$1" http://any/.well-known/cell/ready -o /dev/null -w '%{http_code}' 2>/dev/null; }

# As a load balancer: check node 3, and send it slow requests until it fails a check.
balance() {
	local sent=()
	while [ "$(ready_at 3)" = 200 ]; do
		site_get 3 "https://$host/page?ms=1000" -o /dev/null -w '%{http_code}\n' &
		sent+=($!)
		sleep 0.3
	done
	site_get 3 "https://$host/page?ms=1000" -o /dev/null -w 'last %{http_code}\n'
	wait "${sent[@]}"
}

@test "the servers order once, any answers the CA, and the certificate outlives the orderer" {
	pebble_resolves "${ip[3]}"
	cd "$BATS_TEST_TMPDIR"
	cp "$BATS_FILE_TMPDIR/page" front
	printf '[deploy]\nwait = 100ms\n' >front.cell
	printf '[app]\ncells = front\ninstances = 2\nhost = %s\nacme = %s\nacme-root = %s\n' \
		$host "$pebble_url" "$pebble_root" >shop.app
	cell -q deploy
	for i in 1 2 3; do
		until_so 60 site_shows $i $host front
	done
	[ "$(serials 1 2 3 | wc -l) $(pebble_orders)" = "1 1" ]

	first=$(serials 1)
	until_so 10 cell -q http renew $host
	second=$(serials 1)
	[ "$second" != "$first" ]
	mesh_kill 1
	servers_at 2
	cell -q restart http
	[ "$(serials 2)" = "$second" ]

	mesh_up 4
	servers_join 4 2
	until_so 60 prints "$second" serials 4
	[ "$(pebble_orders)" = 2 ]
}

@test "a copy orders no certificate until that is released" {
	cell call nucleus ShareHeld '{"text": "copy certificates"}'
	page_deploy shop "host = $host"$'\n'"$(pebble_lines)" --instances 3
	run ! cell http renew $host
	[[ $output == *'cell restore --release certificates'* ]]
	[ "$(pebble_orders)" = 0 ]
	cell restore --release certificates
	until_so 90 site_shows 1 $host shop
}

@test "a plain member gets no key, and opens no port" {
	mesh_up 4
	mesh_join 4
	mesh_wait 4
	servers_at 1
	page_deploy shop "host = $host"$'\n'"$(pebble_lines)" --instances 3
	until_so 60 site_shows 1 $host shop
	[ "$(cell secret list --json | grep -c http-certificate-)" -gt 0 ]
	[ "$(mesh_on 4 cell secret list --json | grep -c http-certificate-)" = 0 ]
	run -0 mesh_on 4 cell http sites
	[[ $output != *valid* ]]
	[ "$(mesh_on 4 cell http address --json | jq '.urls | length')" = 1 ]
	door_is_well 4
}

@test "readiness turns before a drain and before the node stops, and no request fails" {
	page_deploy shop "host = $host"$'\n'"$(pebble_lines)" --instances 3
	until_so 60 site_shows 3 $host shop
	for leave in "cell -q drain ${name[3]}" "mesh_on 3 cell -q down"; do
		until_so 10 prints 200 ready_at 3
		: >"$BATS_TEST_TMPDIR/codes"
		mesh_begin 1 balance >>"$BATS_TEST_TMPDIR/codes"
		until_so 20 has_lines "$BATS_TEST_TMPDIR/codes" 3
		$leave
		mesh_await "$begun"
		[ "$(sort -u "$BATS_TEST_TMPDIR/codes")" = $'200\nlast 200' ]
		[ "$(ready_at 2)" = 200 ]
		[[ $leave == *down ]] || cell -q drain --undo "${name[3]}"
	done
}
