#!/usr/bin/env bats
# `make check-upgrade`: servers of the release in $RELEASED share no setting until the last one
# is upgraded.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/nucleus/settings"
load programs

setup() {
	work=$(mktemp -d "${TMPDIR:-/tmp}/cell-upgrade.XXXXXX")
	chmod 755 "$work"
	programs_choose
}
teardown() {
	mesh_stop
	rm -rf "$work"
}

# machine_start I BUILD
machine_start() {
	programs_install "$1" "$2"
	mkdir "$work/$1"
	TMPDIR=$work/$1 mesh_up "$1"
}

conf_of() { echo "${home[$1]}/state/postgres/postgres.conf"; }

conf_write() {
	mkdir -p "${home[$1]}/state/postgres"
	echo "host = $2" >"$(conf_of "$1")"
}

@test "files are shared only when each server runs the new cells and the new cellcore" {
	machine_start 1 "$CELL_BUILD"
	cell -q init --server "${ip[1]}"
	machine_start 2 "$RELEASED"
	servers_join 2 1
	until_so 60 servers_are 1 2
	servers_at 1
	conf_write 1 /none/one
	conf_write 2 /none/one
	refuses "${name[2]} has a release without shared settings" cell nucleus share postgres

	programs_install 2 "$CELL_BUILD"
	mesh_on 2 cell -q retire nucleus
	until_so 60 refuses 'cellcore of' mesh_on 2 cell nucleus share postgres
	until_so 60 refuses "${name[2]} has a release without" cell nucleus share postgres
	[ "$(state_of 1 postgres)" = local ]

	mesh_on 2 cell -q upgrade
	until_so 60 check_says passing
	until_so 60 prints shared state_of 1 postgres

	# A server that is invited with the earlier release.
	machine_start 3 "$RELEASED"
	servers_join 3 1
	servers_at 1
	until_so 60 check_says "${name[3]} ignores the shared settings"
	conf_write 1 /none/two
	refuses "${name[3]} has an earlier release" cell nucleus share postgres
	programs_install 3 "$CELL_BUILD"
	mesh_down 3
	mesh_again 3
	until_so 60 cmp "$(conf_of 1)" "$(conf_of 3)"
}
