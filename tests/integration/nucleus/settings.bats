#!/usr/bin/env bats
# The settings that servers share: cell-servers(7).
# shellcheck disable=SC2154 # the helpers set them

load settings

setup_file() { club_build; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	stripe_stop
	mesh_stop
}

clubs_run() {
	local i
	for i; do
		mesh_on "$i" club_run
	done
}

# runner_on I: the server that makes the backups, as node I knows
runner_on() {
	mesh_on "$1" cell nucleus settings --json | jq -r '.settings[] | select(.cell == "backup").value'
}

conf_of() { echo "${home[$1]}/state/auth/auth.conf"; }

key_has() { cell consensus get "cell.settings/$1" | grep -aq "$2"; }

@test "roles that differ stay local until they are shared, and a server may refuse them" {
	servers_new 1 2 3
	roles_write 1 'editor admin'
	roles_write 2 editor
	# No auth has run yet.
	check_says '"result":"failed"'
	check_says 'cell nucleus share auth'
	clubs_run 1 2 3
	until_so 60 gives 1 admin
	denies 2 admin
	denies 3 editor

	run ! mesh_on 2 cell nucleus share auth
	[[ $output == *"${name[1]} has a setting of its own"* ]]
	gives 3 editor
	denies 3 admin
	gives 1 admin
	check_says 'differs from the shared one'
	# That file has never had the shared value, and may be from before it.
	run ! check_says 'cell nucleus share auth'
	run ! cell nucleus share auth
	denies 3 admin
	cell nucleus follow auth
	until_so 60 denies 1 admin
	check_says passing

	roles_write 3 reader
	mesh_on 3 cell nucleus share auth
	until_so 60 gives 2 reader
	denies 2 editor
	until_so 60 denies 1 editor

	mesh_on 2 cell nucleus refuse auth
	roles_write 2 editor
	mesh_on 2 cell -q retire auth
	until_so 60 denies 2 reader
	gives 2 editor
	check_says 'the own setting of auth'
}

@test "a role that the mesh revokes does not stay on a server with an edit" {
	servers_new 1 2 3
	roles_write 1 'editor admin'
	cell nucleus share auth
	echo '# edited' >>"$(conf_of 2)"
	clubs_run 1 2 3
	gives 2 admin
	gives 3 admin

	roles_write 1 editor
	# The same edit, which the running auth has not read.
	roles_write 3 editor
	run ! cell nucleus share auth
	[[ $output == *"${name[2]} has a setting of its own"* ]]
	denies 3 admin
	gives 2 admin
	cell nucleus share --force auth
	for i in 1 2 3; do
		denies $i admin
	done
	grep -q edited "$(conf_of 2).old"

	# The edit of a server that was down gives way when it returns.
	mesh_down 3
	servers_at 1
	echo '# edited while it was down' >>"$(conf_of 3)"
	until_so 60 cell consensus put leader found
	roles_write 1 reader
	run -4 cell nucleus share --force auth
	[[ $output == *"${name[3]} does not answer"* ]]
	denies 2 editor
	mesh_again 3
	until_so 60 mesh_on 3 club_run
	until_so 60 gives 3 reader
	denies 3 editor
	grep -q 'while it was down' "$(conf_of 3).old"
}

@test "share shows what it changes, and no password" {
	servers_new 1 2
	roles_write 1 editor
	cell nucleus share auth
	roles_write 1 'editor admin'
	run -0 cell nucleus share auth
	[[ $output == *'- [issue] club = editor'$'\n''+ [issue] club = editor admin'* ]]

	mkdir "${home[1]}/state/postgres"
	(umask 077 && printf 'host = db1\npassword = sesame\n' >"${home[1]}/state/postgres/postgres.conf")
	run -0 cell nucleus share --dry-run postgres
	[[ $output == *'+ host = db1'* ]]
	[[ $output == *'+ password = (hidden)'* ]]
	[[ $output != *sesame* ]]
	[ "$(state_of 1 postgres)" = local ]
}

@test "a role that is taken from an application leaves its old tokens on all servers" {
	servers_new 1 2
	roles_write 1 clerk
	cell nucleus share auth
	clubs_run 1
	token=$(token_of ada '"grant": "clerk"')
	until_so 60 mesh_on 2 trade "$token"
	[ "$(claim "$(mesh_on 2 trade "$token")" grants)" = clerk ]
	roles_write 1 other
	cell nucleus share auth
	for i in 1 2; do
		ticket=$(mesh_on $i trade "$token")
		[ -z "$(claim "$ticket" grants)" ]
	done
}

@test "a file with a mistake is not shared, and the mended one is" {
	servers_new 1 2
	auth_conf '[isue]\nclub = editor'
	run ! cell nucleus share auth
	[[ $output == *isue* ]]
	roles_write 1 editor
	echo '[isuer]' >"${home[1]}/state/auth/oidc.conf"
	run ! cell nucleus share auth
	[[ $output == *'auth is not healthy'*oidc.conf* ]]
	[ ! -e "$(conf_of 2)" ]
	rm "${home[1]}/state/auth/oidc.conf"
	cell nucleus share auth
	clubs_run 2
	gives 2 editor
}

@test "a server starts from its copy, and takes the changes that it has missed" {
	servers_new 1 2 3
	for i in 1 2 3; do
		mesh_on $i auth_conf '[auth]\ntables = local'
	done
	clubs_run 1 3
	denies 1 editor
	until_so 60 prints shared state_of 3 auth
	mesh_down 3
	auth_conf '[auth]\ntables = local\n[issue]\nclub = editor'
	until_so 60 cell consensus put leader found
	run -4 cell nucleus share auth
	mesh_down 1
	mesh_again 3
	until_so 60 mesh_on 3 club_run
	until_so 60 gives 3 editor

	mesh_down 2
	mesh_down 3
	mesh_again 3
	until_so 60 mesh_on 3 club_run
	gives 3 editor
}

@test "a plain member gets no setting, and what it writes into consensus counts nowhere" {
	servers_new 1 2
	auth_conf '# Latin-1: caf\xe9\n[issue]\nclub = editor'
	cell nucleus share auth
	cell -q backup --mesh --every 1h --pipe 'PASSWORD=sesame cat >/dev/null'
	until_so 60 prints "${name[1]}" runner_on 2
	key_has backup "${name[1]}"
	run ! key_has backup sesame

	mesh_up 4
	mesh_join 4
	protoc -I"$CELL_TOP/proto" --encode=cell.config.v1.Setting config.proto >forged \
		<<<'cell: "auth" serial: 999999 value: "[issue]\nclub = master\n"'
	until_so 60 mesh_on 4 cell consensus put cell.settings/auth --file forged
	key_has auth master
	run ! mesh_on 4 cell nucleus share auth
	[[ $output == *'no setting of its own'* ]]
	clubs_run 4
	denies 4 editor

	mesh_up 3
	servers_join 3
	clubs_run 3
	until_so 60 gives 3 editor
	denies 3 master
	until_so 60 key_has auth auth.conf
}

@test "a restored copy has the settings, and reaches no outside server until it is told to" {
	servers_new 1 2
	stripe_use
	roles_write 1 'editor admin'
	cell nucleus share auth
	mesh_on 2 cell -q run auth
	roles_write 2 editor
	mesh_on 2 cell nucleus share auth
	cell -q backup --mesh --every 1h backups
	until_so 90 compgen -G 'backups/*.tar'
	mv backups/*.tar mesh.tar
	servers_lose 1 2

	servers_new 3 4 5
	run -0 cell restore mesh.tar
	[[ $output == *'cell nucleus resume payment'* ]]
	[[ $output == *'the backup schedule is paused'* ]]
	clubs_run 3 5
	for i in 3 5; do
		until_so 60 gives $i editor
		denies $i admin
		run ! pays $i "early$i"
		[ -z "$(runner_on $i)" ]
	done
	[ ! -s posts ]
	check_says 'a restore has paused'
	cell nucleus resume payment
	until_so 60 pays 5 late
	run ! compgen -G 'backups/*.tar'
}

@test "a schedule that its server ends is not taken over" {
	servers_new 1 2
	cell -q backup --mesh --every 1h backups
	until_so 60 prints "${name[1]}" runner_on 2
	cell -q backup --every 0
	until_so 60 prints '' runner_on 2
}

@test "another server shows the mesh's schedule, and says where to end it" {
	servers_new 1 2
	cell -q backup --mesh --every 1h backups
	until_so 60 prints "${name[1]}" runner_on 2
	run -0 mesh_on 2 cell backup --schedule
	[[ $output == "${name[1]} runs the mesh's schedule, every 1h: cell backup --mesh"*/backups* ]]
	[[ $output != *'no schedule'* ]]
	mesh_on 2 cell backup --schedule --json |
		jq -e ".every_ms == 0 and .mesh.server == \"${name[1]}\" and .mesh.every_ms == 3600000"
	run ! mesh_on 2 cell backup --every 0
	[[ $output == *"${name[1]} runs the mesh's schedule"*'`cell backup --every 0` there'* ]]

	mesh_on 2 cell -q backup --every 6h others
	run -0 mesh_on 2 cell backup --schedule
	[[ $output == *"the mesh's schedule, every 1h"*'every 6h: '* ]]
	run -0 mesh_on 2 cell -q backup --every 0
	[[ $output == *"${name[1]} runs the mesh's schedule"* ]]

	cell -q backup --every 0
	until_so 60 prints '' runner_on 2
	mesh_on 2 cell backup --every 0
}

@test "a second schedule says that it is not shared, until the first one ends" {
	servers_new 1 2
	run -0 mesh_on 1 cell -q backup --mesh --every 1h backups
	[[ $output != *"the mesh's schedule"* ]]
	until_so 60 prints "${name[1]}" runner_on 2
	run -0 mesh_on 2 cell -q backup --mesh --every 6h others
	[[ $output == *"${name[1]} has the mesh's schedule"* ]]
	mesh_on 1 cell -q backup --every 0
	until_so 60 prints "${name[2]}" runner_on 1
}
