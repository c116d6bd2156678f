#!/usr/bin/env bats
# Secrets that servers share: cell-secret(8).

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/wakeups"

teardown() { mesh_stop; }

# has I NAME VALUE
has() { [ "$(mesh_on "$1" cell call secret get "{\"name\": \"$2\"}" | jq -r .value | base64 -d)" = "$3" ]; }
lacks() { [ "$(mesh_on "$1" cell secret --json | jq "any(.secrets[]; .name == \"$2\")")" = false ]; }
cells_are() { [ "$(mesh_on "$1" cell secret --json | jq -r '.secrets[0].cells | join(" ")')" = "$2" ]; }

@test "any server changes a secret, and those that were away catch up" {
	servers_start 3
	cell secret set key --cell shop <<<MARKER-1
	has 3 key MARKER-1

	# Node 3 grants while it has an old value, and reaches nobody.
	mesh_down 3
	run -4 mesh_on 2 cell secret set key <<<MARKER-2
	[[ $output == *"key has not reached node ${name[3]}"* ]]
	has 1 key MARKER-2
	mesh_down 1
	mesh_down 2
	mesh_again 3
	run -4 mesh_on 3 cell secret grant key till
	mesh_again 1
	until_so 30 has 3 key MARKER-2
	until_so 30 cells_are 1 "shop till"
	has 1 key MARKER-2

	run -4 mesh_on 1 cell secret remove key
	mesh_again 2
	until_so 30 lacks 2 key
	until_so 30 mesh_on 1 cell health secret
	lacks 1 key
	lacks 3 key
	mesh_on 2 cell secret set key <<<MARKER-3
	has 1 key MARKER-3
	cells_are 1 ""
	run ! grep -rlaF -D skip MARKER "${home[@]}"
}

@test "a server that comes back without its secrets gets them unasked" {
	servers_start 2
	cell secret set key <<<one
	has 2 key one
	mesh_down 2
	rm -r "${home[2]}/state/secret"
	mesh_again 2
	until_so 20 test -e "${home[2]}/state/secret/key.sealed"
}

# rests PID: it does not wake for three seconds
rests() {
	local before
	before=$(sleeps "$1")
	sleep 3
	[ "$(sleeps "$1")" = "$before" ]
}

@test "the cell of an idle server does not wake" {
	servers_start 2
	cell secret set key <<<one
	until_so 15 rests "$(node_pids secret)"
}

@test "a revoked grant stays revoked, though a server that was away grants another" {
	servers_start 2
	cell secret set key --cell shop --cell web <<<one
	mesh_down 2
	run -4 mesh_on 1 cell secret revoke key shop
	mesh_down 1
	mesh_again 2
	run -4 mesh_on 2 cell secret grant key till
	mesh_again 1
	until_so 30 cells_are 1 "till web"
	until_so 30 cells_are 2 "till web"
}

@test "files of shared secrets, as an earlier release wrote them, reach a new server" {
	mesh_up 1
	install -D -m 600 -t "$CELL_STATEDIR/secret" "$CELL_TOP"/tests/formats/secret-2/*
	(umask 077 && printf '%032d' 1 >"$CELL_STATEDIR/secret/master.key")
	cell -q init --server "${ip[1]}"
	has 1 key old
	mesh_up 2
	servers_join 2
	until_so 10 has 2 key old
	until_so 10 test -e "${home[2]}/state/secret/removed.sealed"
	lacks 2 removed
	cells_are 2 shop
}

@test "a revocation in a file of format 3 outlasts a later grant on a file of format 2" {
	for i in 1 2; do
		mesh_up $i
		install -D -m 600 -t "${home[i]}/state/secret" "$CELL_TOP/tests/formats/secret-$((i + 1))/key.sealed"
		(umask 077 && printf '%032d' 1 >"${home[i]}/state/secret/master.key")
	done
	mesh_on 1 cell -q init --server "${ip[1]}"
	mesh_on 1 cell secret grant key web
	servers_join 2
	until_so 30 cells_are 2 "till web"
	until_so 30 cells_are 1 "till web"
}

@test "older secrets spread only when their owner says so, and never to plain members" {
	mesh_start 3
	mesh_on 1 cell secret set old <<<one
	mesh_on 2 cell secret accept "${name[1]}"
	mesh_on 1 cell secret set copied --node "${name[2]}" <<<one
	mesh_on 1 cell -q init --server "${ip[1]}"
	servers_join 2
	servers_at 1
	cell secret set old <<<two
	cell secret set own --local <<<one
	cell secret set new <<<one
	has 2 new one
	lacks 2 old
	lacks 2 own

	run ! mesh_on 2 cell secret share copied
	[[ $output == *"copied is a copy"* ]]
	cell secret share copied
	mesh_on 2 cell secret set copied <<<two
	has 1 copied two

	mesh_on 2 cell secret set old --local <<<other
	run -4 cell secret share old
	[[ $output == *"it has another of that name"* ]]
	has 2 old other
	mesh_on 2 cell secret remove old
	until_so 30 has 2 old two

	lacks 3 new
	mesh_on 3 cell secret set new <<<plain
	run ! mesh_on 3 cell secret share new
	[[ $output == *"only servers share secrets"* ]]
	has 1 new one
	run -5 cell call secret keep '{"name": "http-key", "value": "eA=="}'
}
