#!/usr/bin/env bats
# New servers get the settings of the mesh: cell-servers(7).
# shellcheck disable=SC2154 # the helpers set them

load settings

setup_file() { club_build; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	stripe_stop
	smtp_stop
	mesh_stop
}

# A server that still runs has made a whole backup.
is_backed_up() {
	local i
	for i in "${!home[@]}"; do
		! compgen -G "backups/${name[i]}.mesh-*.tar" || return 0
	done
	return 1
}

backup_await() { until_so 90 is_backed_up; }

# works_on I
works_on() {
	until_so 60 pays "$1" "order$1"
	until_so 60 mesh_on "$1" mail_to "user$1@example.org"
	until_so 60 smtp_got "user$1@example.org"
	mesh_on "$1" club_run
	until_so 60 gives "$1" editor
	denies "$1" admin
}

@test "three servers are replaced by invitation alone: checkouts, mail, roles and backups go on" {
	servers_new 1 2 3
	stripe_use
	smtp_start
	smtp_use
	for i in 1 2 3; do
		roles_write $i editor
	done
	works_on 1
	cell -q backup --mesh --every 1h backups
	backup_await

	before_invitation=backup_await
	server_replace 1 2 3 4
	works_on 4
	server_replace 2 4 3 5
	server_replace 3 5 4 6
	works_on 6
	works_on 5
	check_says passing
}
