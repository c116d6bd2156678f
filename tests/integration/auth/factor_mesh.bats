#!/usr/bin/env bats
# The second factor on three servers, and after a restore.
# shellcheck disable=SC2154 # the libraries set them

load factor
load "$CELL_TOP/tests/integration/backup/mesh"

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

door_open() {
	cell -q http add auth
	url=$(cell http address)
}
ada_enrol() {
	cell -q auth add ada <<<"$PASSWORD"
	[ "$(login_with ada '' -c jar)" = 200 ]
	enrol
}

# race CODE...: send the codes at once, to the doors in turn. Prints the statuses, sorted.
race() {
	local i pids=()
	for ((i = 1; i <= $#; i++)); do
		url=${doors[i % 3]} login_with ada "${!i}" >"status$i" 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	for ((i = 1; i <= $#; i++)); do echo "$(<"status$i")"; done | sort | xargs
}

@test "in a copy, which has no secrets, the advice of health works" {
	servers_new 1
	door_open
	until_so 90 cell -q auth factor on
	ada_enrol
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell -q restore --copy mesh.tar
	run -8 cell health auth
	[[ $output == *'`cell auth accept`'* ]]
	cell auth accept
	cell health auth
}

@test "three servers accept a code once, and count wrong ones together" {
	servers_new 1 2 3
	doors=()
	for node in 3 2 1; do
		servers_at $node
		door_open
		doors+=("$url")
		until_so 90 prints 401 login nobody$node
	done
	until_so 90 cell -q auth factor on
	ada_enrol
	for code in "$(app_code 30)" "${recovery[0]}"; do
		[ "$(race "$code" "$code" "$code")" = '200 403 403' ]
	done
	[ "$(login_with ada "${recovery[1]}")" = 200 ]
	wrong=$(app_code 1000)
	[ "$(race "$wrong" "$wrong" "$wrong")" = '403 403 403' ]
	[ "$(race "$wrong" "$wrong" "$wrong")" = '403 403 429' ]
}

@test "one server of three is restored: its tables follow the others, and nothing is blocked" {
	servers_new 1 2 3
	for node in 3 2 1; do
		servers_at $node
		door_open
		until_so 90 prints 401 login nobody$node
	done
	until_so 90 cell -q auth factor on
	ada_enrol
	mesh_on 3 cell -q backup node.tar
	mesh_kill 3
	rm -r "${home[3]}/state"
	mesh_on 3 cell -q restore --same-node node.tar
	mesh_again 3
	until_so 90 test ! -e "${home[3]}/state/auth/restored-time"
	[ "$(login_with ada "${recovery[0]}")" = 200 ]
	until_so 30 mesh_on 3 cell health auth
}

@test "a restore keeps the factor, accepts no used code, and fails the health until the owner accepts it" {
	restore() {
		mesh_kill 1
		rm -r "${home[1]}/state"
		run -0 cell restore --same-node node.tar
		[[ $output == *'second factors'* ]]
		mesh_again 1
		door_open
	}
	mesh_up 1
	door_open
	cell -q auth factor on
	cell -q auth seal on
	ada_enrol
	cell -q backup node.tar
	code=$(app_code 30)
	[ "$(login_with ada "$code") $(login_with ada "${recovery[0]}")" = '200 200' ]
	run -1 grep -rlF -D skip "$secret" "${home[1]}" node.tar
	restore
	[ "$(login ada) $(login_with ada "$code") $(login_with ada "${recovery[0]}")" = '400 403 403' ]
	cell -q retire auth
	[ "$(login ada)" = 400 ]
	run -8 cell health auth
	[[ $output == *'`cell auth accept`'* ]]
	cell auth accept
	cell health auth
	[ "$(login_with ada "${recovery[0]}")" = 403 ]

	restore
	cell auth accept --keep-recovery-codes
	[ "$(cell auth accept --json | jq .changed)" != true ]
	[ "$(login_with ada "${recovery[1]}")" = 200 ]
}
