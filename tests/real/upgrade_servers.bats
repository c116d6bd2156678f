#!/usr/bin/env bats
# `make check-upgrade`: the long story of tests/integration/site, on servers of the release in
# $RELEASED that are upgraded one by one.
# shellcheck disable=SC2154 # the helpers set $victim and $name

load "$CELL_TOP/tests/integration/site/steps"
load programs

teardown() { site_close; }

step_upgrade() {
	programs_install "$victim" "$CELL_BUILD"
	mesh_on "$victim" cell upgrade
	orders_pass
}

take() {
	step_take "$@"
	echo "# $SECONDS s: $1, with server $victim" >&3
}

@test "a shop outlasts the upgrade of its servers, and then their replacement" {
	RANDOM=${SEED:-1}
	programs_choose
	for i in 1 2 3; do
		programs_install $i "$RELEASED"
	done
	CELL_BUILD=$RELEASED site_open
	shop_check

	# Each kill meets two releases.
	take upgrade 1
	take kill 0
	take upgrade 0
	take kill 0
	take deploy 2
	take upgrade 2

	take rollback
	for _ in 1 2 3; do
		take replace 0
	done
	take restore
	shop_remove
}
