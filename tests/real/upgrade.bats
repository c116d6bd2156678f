#!/usr/bin/env bats
# `make check-upgrade`: the long story of tests/integration/site, from an earlier release on.

# shellcheck disable=SC2154 # the helpers set $victim, $ip and $newest
load upgrade

teardown() { site_close; }

take() {
	step_take "$@"
	echo "# $SECONDS s: $1, with server $victim" >&3
}

@test "a shop outlasts the upgrade of its nodes, and becomes an application on servers" {
	RANDOM=${SEED:-1}
	released_open
	shop_check

	# The released deployer, beside a new node.
	take upgrade 1
	take deploy_released
	take kill 2
	# A new deployer, beside a released node.
	take upgrade 0
	take rollback_released
	take deploy_released
	take upgrade 2

	take servers 0
	take replicate 0
	compile_setup
	shop_build
	take application 0
	take application_undo 0
	take application 0

	for kind in deploy rollback scale drain kill; do
		take $kind
	done
	take replace 0
	take fill
	take restore
	shop_remove
}

@test "released backups of three nodes restore, and the tables are those of one of them" {
	released_open
	for i in 1 2 3; do
		orders_pass
		orders_end
		settles 60 orders_are_billed_once
		settles 60 projections_equal_events
		saved[i + 3]=$(books)
		mesh_on $i cell backup "$work/$i.tar"
		[ $i = 3 ] || orders_begin
	done
	for i in 1 2 3; do
		machine_discard $i
	done

	live=(4 5 6)
	for i in 1 2 3; do
		machine_restore "$work/$i.tar"
		[ "$(books)" = "${saved[newest]}" ]
	done
	servers_at 4
	cell init --server "${ip[4]}"
	servers_join 5 4
	servers_join 6 4
	for i in "${live[@]}"; do
		until_so 120 has_moved_tables "$i"
	done
	now=$(books)
	for i in "${live[@]}"; do
		[ "$now" = "${saved[i]}" ] || { until_so 60 has_tables_aside "$i" && aside+=("$i"); }
	done
	[ ${#aside[@]} = 2 ]
}
