#!/usr/bin/env bats
# cache::cdn behind Varnish, with the VCL of cache-cdn(7).
# Purges pass one proxy, which can refuse them. Replies pass another, which can delay them.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/cache/kiosk"

setup() {
	node_start
	kiosk_start
	cd "$BATS_TEST_TMPDIR" || return
	mock_start replies "${url#http://}"
	sed -n '/^vcl 4/,/^\.Ed/p' "$CELL_TOP/man/cache-cdn.7" |
		sed "\$d; s/127.0.0.1:8080/$mock/" >cell.vcl
	varnishd -F -j none -n "$PWD/varnish" -a 127.0.0.1:0 -T 127.0.0.1:0 -s malloc,16m \
		-f "$PWD/cell.vcl" 3>&- &
	mocks="$mocks $!"
	until_so 60 varnish_runs
	url=http://$(varnishadm -n "$PWD/varnish" debug.listen_address | awk 'NF { print $(NF - 1) ":" $NF }')
	mock_start . "${url#http://}"
	cell -q cache cdn "http://$mock" >/dev/null
	put tea 1
	put milk 1
	until_so 30 is_shared /products/tea
	# So no repeat of an earlier purge can do the work of a later one.
	until_so 60 is_quiet
	is_hit /products/tea || is_hit /products/tea
}

teardown() {
	mocks_end
	node_stop
}

# is_quiet: the purges of the start are over. The last one comes ten seconds after the first.
is_quiet() { [ -z "$(find purges -newermt '-11 seconds')" ]; }
varnish_runs() { varnishadm -t 1 -n "$PWD/varnish" status 2>/dev/null | grep -q running; }
# A hit has the id of the request that has fetched it, too.
is_hit() { [[ $(header x-varnish "$@") == *' '* ]]; }
cents() { http_get "/products/$1" | jq .cents; }

# shows CENTS: tea has that price within a second of $began
shows() {
	until_so 30 prints "$1" cents tea
	local ms=$(((${EPOCHREALTIME/./} - began) / 1000))
	echo "# $1 shows after $ms ms" >&3
	[ "$ms" -le 1000 ]
}

@test "a changed product shows within a second, and the others stay" {
	is_hit /products/milk || is_hit /products/milk
	put tea 2
	began=${EPOCHREALTIME/./}
	shows 2
	cell -q db put product code=tea cents=3
	began=${EPOCHREALTIME/./}
	shows 3
	is_hit /products/milk

	for path in /products/none '/products/milk?trick=cookie'; do
		http_code "$path"
		run ! is_hit "$path"
	done
	run ! is_hit /products/milk -H 'authorization: Bearer x'
}

@test "it shows within a second if the purge first fails" {
	echo 503 >status
	put tea 2
	began=${EPOCHREALTIME/./}
	until_so 30 test -s refused
	[ "$(cents tea)" = 1 ]
	rm status
	shows 2
}

@test "it shows within a second if Varnish stores the old reply after the purge" {
	cell -q cache invalidate kiosk product:tea
	: >replies/hold
	cents tea >old 3>&- &
	until_so 30 test -e replies/held
	: >purges
	put tea 2
	began=${EPOCHREALTIME/./}
	until_so 30 test -s purges
	rm replies/held
	wait $!
	[ "$(<old)" = 1 ]
	shows 2
}

@test "a change shows after a crash that has lost its purge" {
	kill -STOP "$(node_pids kiosk)"
	cell -q db put product code=tea cents=2
	[ "$(cents tea)" = 1 ]
	node_kill kiosk
	until_so 30 prints 2 cents tea
}
