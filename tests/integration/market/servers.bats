#!/usr/bin/env bats
# Rented objects and budgets outlive a server, and a restore.
# shellcheck disable=SC2154 # mesh.bash sets them

load buyers
load stall
load "$CELL_TOP/tests/lib/servers"

setup() {
	buyers_start 2
	build 1 . attic
	mesh_on 2 cell market rent-out --space 1M --price 40
	until_so 60 prints 1 count_sellers storage
	first=$(put 1 first)
}
teardown() { mesh_stop; }

put() { mesh_on "$1" ./attic put 3600 <<<"$2"; }
get() { mesh_on "$1" ./attic get "$2"; }
put_second() { put "$1" second >lease; }
is_redundant() { mesh_on "$1" cell health --mesh --redundancy | grep -E '^copies +passing'; }
has_nodes() { mesh_on 1 cell market find storage --json | jq -e "[.candidates[].node] | unique | length >= $1"; }

# grow I: nodes 3 and 4 become servers of its mesh
grow() {
	local at
	mesh_on "$1" cell -q init --server "${ip[$1]}"
	for at in 3 4; do
		mesh_up "$at"
		servers_join "$at" "$1"
		market_join_dht "$at"
	done
	until_so 60 servers_vote "$1" 3
	until_so 90 is_redundant "$1"
}

@test "a seller loses the server that took an object" {
	grow 2
	mesh_on 3 cell market rent-out --space 1M --price 40
	until_so 60 has_nodes 2
	until_so 60 mesh_on 2 cell blob repair
	mesh_kill 2
	until_so 90 prints first get 1 "$first"
	until_so 90 put_second 1
	[ "$(get 1 "$(<lease)") $(score 2 wrong)" = "second 0" ]
}

@test "a buyer loses a server, and keeps its lease, its budget and its key" {
	mesh_on 1 cell -q backup one.tar
	grow 1
	until_so 90 prints first get 3 "$first"
	mesh_kill 1
	until_so 90 prints first get 4 "$first"
	until_so 90 put_second 4
	run ! put 4 third
	[[ $output == *"has used 80 of 100 credits"* ]]
	until_so 90 prints agrees market_line 4 2 .check

	run -7 mesh_on 3 cell restore --mesh-key one.tar
	[[ $output == *'cell gateway trust remove'* ]]
	holder=$(mesh_on 3 cell mesh --json | jq -r .holder)
	run -0 mesh_on 3 cell gateway trust remove "$holder"
	[[ $output == *'held the mesh key'* ]]
	mesh_on 4 cell gateway trust remove "$holder"
	until_so 90 health_says 4 'its key is gone'
	run ! buys 4
	[[ $output == *UNAVAILABLE* ]]
	mesh_on 3 cell restore --mesh-key one.tar
	until_so 90 prints first get 4 "$first"
	until_so 90 mesh_on 4 cell market refill "$(mesh_on 4 cell market budgets --json | jq -r '.budgets[0].name')"
	until_so 90 put_second 4
}

@test "a restored seller has the objects of its backup, and the loss of a newer one is reported" {
	mesh_on 2 cell -q backup "${home[2]}/backup"
	put_second 1
	mesh_down 2
	rm -r "${home[2]}/state"
	mesh_on 2 cell -q restore --same-node "${home[2]}/backup"
	mesh_again 2
	until_so 90 prints first get 1 "$first"
	run ! get 1 "$(<lease)"
	[[ $output == *"mesh m2 has lost or changed the object"* ]]
	[ "$(mesh_on 2 cell market storage --json | jq .used_bytes)" -eq 4096 ]
}
