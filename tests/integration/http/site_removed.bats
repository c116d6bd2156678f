#!/usr/bin/env bats
# What becomes of a site's certificate when its application is removed.
# shellcheck disable=SC2154 # the helpers set $pebble_url and $pebble_root

load site/site

host=shop.example.org

setup() {
	mesh_switch
	pebble_start
	servers_start 2
}

secrets_at() { mesh_on "$1" cell secret list --json | jq '[.secrets[].name | select(startswith("http-"))] | length'; }

@test "only --data deletes it, on all servers, and not while another cell has the host" {
	cd "$BATS_TEST_TMPDIR"
	cp "$BATS_FILE_TMPDIR/page" front
	printf '[deploy]\nwait = 100ms\n' >front.cell
	printf '[app]\ncells = front\nhost = %s\nacme = %s\nacme-root = %s\n' \
		$host "$pebble_url" "$pebble_root" >shop.app
	cell -q deploy
	until_so 60 site_shows 1 $host front
	cell -q app remove shop
	until_so 30 prints 1 secrets_at 2

	page_deploy other "host = $host"$'\n'"$(pebble_lines)"
	run -0 cell app remove shop --data
	[[ $output == *"kept certificate $host: other has that host, too"* ]]
	[ "$(secrets_at 1)" = 1 ]

	cell -q forget other
	run -0 cell app remove shop --data
	[[ $output == *"deleted the certificate $host"* ]]
	for i in 1 2; do
		until_so 30 prints 0 secrets_at $i
		until_so 30 door_is_well $i
	done
	[ "$(pebble_orders)" = 1 ]
}
