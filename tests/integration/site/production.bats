#!/usr/bin/env bats
# Types the commands of cell-production(7), against empty machines with sshd, and against Pebble.

# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=280
load shop
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/pebble"
load "$CELL_TOP/tests/lib/sshd"

machines=([1]=one [2]=two [3]=three)

teardown() {
	local i
	sshd_stop
	pebble_stop
	for i in "${!home[@]}"; do
		mesh_on "$i" cell -q down --force --drain 100ms || true
		rm -rf "${home[i]}"
	done
	mesh_stop
}

# machine_new I: it has an address, a host name and sshd, and nothing else
machine_new() {
	mesh_wire "$1"
	home[$1]=$(folder_new node)
	printf '#!/bin/sh\nhostname %s && exec "$@"\n' "${machines[$1]}" >"$work/named$1"
	wired[$1]+=" unshare --uts sh $work/named$1"
	sshd_start "$1"
	printf 'Host %s.example.org\nHostName %s\nPort %s\n' "${machines[$1]}" "${ip[$1]}" \
		"${sshd_url[$1]##*:}" >>"$work/ssh/config"
}

# typed SECTION [LINES]: those lines of the page's commands, on a laptop without a node
typed() {
	blocks cell-production.7 "$1" | sed -n "${2:-}p" >"$work/typed"
	at_switch env -u CELL_SSH PATH="$work/bin:$PATH" CELL_RUNDIR="$work/none" CELL_STATEDIR="$work/none" \
		sh -ex "$work/typed" </dev/null 3>&-
}

# about I: the version, the setting and the secret that a visitor of that server sees
about() {
	site_get "$1" https://shop.example.org/about -H "Authorization: Bearer $token" |
		jq -r '"\(.version) \(.pageSize) \(.motto)"'
}
all_say() { [ "$(about 1), $(about 2), $(about 3)" = "$1, $1, $1" ]; }
sign_up() { token=$(site_get 1 https://shop.example.org/users --json '{"text": "ada"}' | jq -er .text); }

@test "three empty machines become a site with HTTPS" {
	local i
	compile_setup
	shop_build
	mesh_switch
	pebble_start
	for i in 1 2 3; do
		machine_new $i
	done
	mkdir "$work/bin"
	printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$work/ssh/config" >"$work/bin/ssh"
	chmod +x "$work/bin/ssh"
	for i in 1 2; do
		blocks cell-production.7 DESCRIPTION >"$work/v$i/shop.app"
		printf 'acme = %s\nacme-root = %s\n' "$pebble_url" "$pebble_root" >>"$work/v$i/shop.app"
	done

	cd "$work/v1"
	printf tea >motto.txt
	typed 'SETTING UP' 1,3
	run ! typed 'EVERY DAY' 1
	[[ $output == *'run: cell secret set motto --cell front'*'add --env production'* ]]
	run -0 typed 'SETTING UP' '4,$'
	[[ $output == *' at https://shop.example.org'* && $output != *127.0.0.1* ]]
	[ "$(blocks cell-production.7 'SETTING UP' | grep -o 'cell [a-z]' | wc -l)" -le 7 ]
	mesh_on 1 cell payment ledger stripe-key
	until_so 60 sign_up
	until_so 60 all_say '1 50 tea'
	[ "$(site_get 3 http://shop.example.org/about -o /dev/null -w '%{redirect_url}')" = https://shop.example.org/about ]
	[ "$(pebble_orders)" = 1 ]

	cd "$work/v2"
	typed 'EVERY DAY' 1,3
	all_say '2 50 tea'
	typed 'EVERY DAY' 4
	all_say '1 50 tea'
	until_so 30 typed 'EVERY DAY' '5,$'

	run ! typed ALERTS 1
	[[ $output == *'set one: cell mail server'* ]]
	# No alert is due before the story ends.
	mesh_on 1 cell mail server smtp://127.0.0.1:25 --from shop@example.org --no-tls
	typed ALERTS 1
	[ "$(mesh_on 3 cell alert --json | jq -r '.receivers[].url')" = mailto:ops@example.org ]
	[ ! -e "$work/none" ]
}
