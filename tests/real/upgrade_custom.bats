#!/usr/bin/env bats
# `make check-upgrade`: a node of the release in $RELEASED takes no rows of a custom table.
# shellcheck disable=SC2154 # variables of the helpers

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/integration/celldb/replicas/cart"

teardown() { replicas_stop; }

released() { PATH=${RELEASED:?}/bin:$PATH "$@"; }

@test "an earlier celldb refuses a custom table, and gets all versions after its upgrade" {
	replicas_start 0 1
	cart_build
	cart_build gossip -DGOSSIP
	cart_on 1 new 1 add 1 put new 1 add 2 put
	released mesh_up 2 "replicas = *"
	released mesh_on 2 cell -q run celldb
	run -1 cart_on 2 each
	[[ $output == *"upgrade Cell on this node"* ]]

	# Its plain table has the same name.
	mesh_on 2 ./gossip new 1 add 3 put
	released mesh_join 2
	until_so 60 health_has 1 'it is gossip there, and custom here'
	until_so 60 health_has 2 'it is custom there, and gossip here'
	[ "$(versions_on 1 1)" = "[1] [2]" ]
	[ "$(mesh_on 2 ./gossip each)" = "1: 3" ]

	released db_on 2 drop --force cart/cart
	mesh_down 1
	mesh_again 1
	mesh_on 1 cell -q run celldb
	until_so 90 health_has 1 'upgrade Cell'

	mesh_down 2
	mesh_again 2
	cart_on 2 each
	until_so 60 prints "[1] [2]" versions_on 2 1

	# Going back is refused, and costs nothing.
	mesh_down 1
	mesh_down 2
	released mesh_again 2
	run -1 cart_on 2 new 1 add 4 put
	[[ $output == *"upgrade Cell on this node"* ]]
	mesh_down 2
	mesh_again 2
	[ "$(versions_on 2 1)" = "[1] [2]" ]
	mesh_again 1
}
