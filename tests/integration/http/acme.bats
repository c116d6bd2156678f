#!/usr/bin/env bats
# Certificates by ACME on one node: ports, renewal, and failures.
# shellcheck disable=SC2154 # the helpers set $wired, $ip and $pebble

load site/site

host=shop.example.org

setup() { mesh_switch; }

site_deploy() { page_deploy shop "host = $host"$'\n'"$(pebble_lines)"; }
serial_is_not() { [[ $(site_serial 1 $host) == serial=* && $(site_serial 1 $host) != "$1" ]]; }
code_at() { site_get 1 "$@" -o /dev/null -w '%{http_code} %{redirect_url}'; }

@test "a host gets ports 80 and 443, a certificate and a redirect, and is renewed in time" {
	pebble_start 36
	mesh_up 1
	page_deploy plain ""
	site_deploy
	until_so 60 site_shows 1 $host shop
	first=$(site_serial 1 $host) door=$(node_pids http)
	[ "$(code_at "http://$host/page?ms=1")" = "308 https://$host/page?ms=1" ]
	# A route without a host has not become public.
	[ "$(code_at http://other.test/page)" = "404 " ]
	[ "$(at_door 1 other.test /page | jq -r .cell)" = plain ]

	cell http sites --json | jq -e '.sites[0] | .expires_ms - .next_order_ms | . >= 11000 and . <= 13000'
	until_so 70 serial_is_not "$first"
	site_shows 1 $host shop
	[ "$(node_pids http)" = "$door" ]
	door_is_well 1

	cell -q restart http
	site_shows 1 $host shop
	cell -q forget shop
	until_so 10 prints 1 eval 'cell http address --json | jq ".urls | length"'
}

@test "health has the cause of a failure, the next attempt waits, and renew does not" {
	pebble_start
	pebble_resolves "$pebble_ip"
	mesh_up 1
	site_deploy
	until_so 60 door_says 1 "$host has no certificate (see \`cell http sites\`): the CA says connection"
	cell -q restart http
	door_says 1 "the CA says connection"
	cell http sites --json | jq -e '.sites[0].next_order_ms > (now + 60) * 1000'
	[ "$(pebble_orders)" = 1 ]

	# This CA has also forgotten the account.
	pebble_stop
	run ! cell http renew $host
	[[ $output == *"curl: (7)"* ]]
	pebble_start
	cell -q http renew $host
	site_shows 1 $host shop
	door_is_well 1
}

@test "health says that another program has a port, and nothing is ordered until it has gone" {
	pebble_start
	mesh_up 1
	mesh_begin 1 ${wired[1]} python3 -m http.server -d "$BATS_TEST_TMPDIR/none" 80 2>/dev/null
	until_so 10 code_at "http://$host/" 2>/dev/null
	site_deploy
	until_so 10 door_says 1 "cannot listen on 0.0.0.0:80: Address already in use; stop the program"
	[ "$(pebble_orders)" = 0 ]
	kill "$begun"
	until_so 60 site_shows 1 $host shop
	door_is_well 1
}

@test "a node that may not open the ports names the remedy, and a CA's rate limit holds" {
	pebble_start
	mesh_up 1
	mesh_begin 1 nsenter --net="/run/netns/$switch" python3 "$BATS_TEST_DIRNAME/site/limited.py" \
		"$pebble_ip" "$pebble_root" "$pebble/key.pem" >"$pebble/limited" 2>&1
	until_so 10 has_lines "$pebble/limited" 1
	mesh_down 1
	inside=${wired[1]}
	wired[1]+=" setpriv --bounding-set -net_bind_service"
	mesh_again 1
	pebble_url=https://$pebble_ip:14001/dir site_deploy
	until_so 10 door_says 1 "may not open that port; run: sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80"
	$inside sysctl -qw net.ipv4.ip_unprivileged_port_start=80

	until_so 60 door_says 1 "the CA says rateLimited: too many"
	run ! cell http renew $host
	[[ $output == *"the CA's limit lasts for 120 min more"* ]]
	[ "$(grep -c GET "$pebble/limited")" = 1 ]
}

@test "a disk that stalls once does not put the order off" {
	pebble_start
	mesh_up 1
	cell -q secret set any <<<thing
	# Storing one secret then takes over ten seconds.
	node_slow secret 4
	tracer=$!
	site_deploy
	is_stored() { cell secret list | grep http-; }
	until_so 90 is_stored
	kill "$tracer"
	until_so 60 grep -q 'GET /dir' "$pebble/log"
}
