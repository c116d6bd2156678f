#!/usr/bin/env bats
# Deploys, grants and restores are entries: cell-audited(7).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/sshd"
load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/integration/autoscaler/app/app"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	unset SUDO_USER
}
teardown() {
	sshd_stop
	mesh_stop
}

entries() { cell audit list --limit 0 --json "$@" | jq '.entries | sort_by(.time)[]'; }
outcomes() { entries --action "$1" | jq -r .outcome | xargs; }
# success ACTION FILTER
success() { entries --action "$1" --outcome ok | jq -r "$2"; }

@test "grants are entries without their secrets, also while audit is away" {
	mesh_up 1
	cell secret set key <<<marker
	SUDO_USER=ada cell secret grant key greeter
	run ! cell secret grant $'caf\xe9' greeter
	cell auth add bob <<<'marker marker'
	cell auth grant bob admin
	cell auth email bob marker@example.org
	run ! cell payment stripe sk_live_marker "" --webhook-secret=whsec_marker
	run ! cell auth revoke cell_key_marker
	cell auth users
	[[ $(cell ps) != *audit* ]]
	until_so 60 prints 'started failed' outcomes auth.revoke
	[ "$(outcomes payment.stripe)" = 'started failed' ]
	[ "$(outcomes secret.grant)" = 'started ok started failed' ]
	[ "$(success secret.grant '"\(.user), \(.subject)"')" = "unix:ada as $(id -un), key" ]
	[ "$(success auth.grant .arguments.command)" = 'cell auth grant bob admin' ]
	[[ $(entries) != *@(marker|auth.users)* ]]

	cell disable audit
	run -0 cell auth withdraw bob admin
	[[ $output == *'waits on this node until: cell enable audit'* ]]
	cell enable audit
	until_so 60 prints 'started ok' outcomes auth.withdraw
	cell audit verify

	cell disable audit
	mv "${home[1]}/state/audit.shipped" aside
	touch "${home[1]}/state/audit.shipped"
	run -0 cell -q auth grant bob admin
	[[ $output == *'this is not in the audit trail'* ]]
}

@test "an entry names a user, and never a mail address" {
	mesh_up 1
	cell auth add --no-password bob
	cell auth email bob marker@example.org
	cell auth grant marker@example.org admin
	cell auth key bob --label='for marker@example.org'
	cell auth remove marker@example.org
	created=$(cell auth add --json --no-password marker@example.com | jq -r .created_ms)
	run ! cell auth disable marker@example.net
	run ! cell registry remove greeter@1.2.0
	until_so 60 prints 'started failed' outcomes registry.remove
	[[ $(entries) != *marker* && $(entries) == *greeter@1.2.0* ]]
	[ "$(success auth.grant .subject) $(success auth.remove .subject)" = 'bob bob' ]
	[ "$(success auth.add .arguments.user_created_ms | tail -1)" = "$created" ]
}

@test "a user's cell named audit gets no entry, and the command says so" {
	mesh_up 1
	mkdir "${home[1]}/audit"
	cp "$CELL_BUILD/cells/greeter/greeter" "${home[1]}/audit/audit"
	printf '[cell]\nexec = audit\n' >"${home[1]}/audit/audit.cell"
	cell run "${home[1]}/audit"
	run -0 cell secret set key <<<value
	[[ $output == *'until your cell audit has another name'* ]]
	cell forget audit
	until_so 60 prints key success secret.set .subject
}

@test "deploys, rollbacks and removals name their sender through --env" {
	app_build
	app_enter
	servers_new 1
	sshd_start 1
	production() { app_write '[env production]' "servers = ${sshd_url[1]}" "$@"; }
	there() { CELL_RUNDIR=$BATS_TEST_TMPDIR/none cell "$@" --env production; }
	production
	there deploy --plan
	there deploy
	production 'config.page-size = 60'
	there deploy
	there rollout undo shop
	production 'config.broken = yes'
	run -8 there deploy
	there app remove shop
	sender="unix:$(id -un)@$(uname -n) as $(id -un)"
	until_so 60 prints "$sender" success app.remove .user
	[ "$(outcomes deploy)" = 'started ok started ok started failed' ]
	[ "$(success deploy '"\(.user) \(.subject) \(.arguments."bundle.front"[:7])"' | uniq)" = "$sender shop sha256:" ]
	[ "$(success rollout.undo '.arguments | has("ssh")')" = true ]
	until_so 60 prints 'autoscaler front' success rollback '"\(.program) \(.subject)"'
}

@test "a restored node or mesh has the older entries, and that of its restore" {
	mesh_up 1
	cell secret set key <<<value
	cell -q backup node.tar
	mesh_kill 1
	rm -r "${home[1]}/state"
	run ! cell restore missing.tar
	cell restore --same-node node.tar
	mesh_again 1
	until_so 60 prints node.tar success restore .subject

	cell -q init --server "${ip[1]}"
	until_so 60 cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell secret set early <<<value
	until_so 60 prints early success secret.set .subject
	cell restore mesh.tar
	until_so 60 prints $'node.tar\nmesh.tar' success restore .subject
	[ "$(outcomes secret.set)" = 'started ok' ]
	cell audit verify
}

@test "a grant outlives its server before the trail has started, and is one entry" {
	servers_new 1 2 3
	cell secret set --local first-key <<<value
	copies() { grep -ls first-key "${home[$1]}"/state/audit.shipped/*.entries | wc -l; }
	until_so 60 prints 2 copies 2
	until_so 60 prints 2 copies 3
	[ ! -e "${home[1]}/state/audit.shipped/signing-key" ]
	run -5 cell call audit Keep '{"name": "1.entries"}'
	mesh_kill 1
	servers_at 2
	until_so 90 prints 'started ok' outcomes secret.set
	until_so 60 prints 0 copies 3
	[ "$(outcomes secret.set)" = 'started ok' ]
}

@test "health names a server that lacks waiting entries, until it has got them" {
	servers_new 1 2 3
	mesh_kill 3
	cell secret set --local late-key <<<value
	is_reported() { [[ $(cell health audit 2>&1) == *"not copied to ${name[3]}"* ]]; }
	until_so 60 is_reported
	mesh_again 3
	servers_at 1
	until_so 60 cell health audit
	grep -q late-key "${home[3]}"/state/audit.shipped/*.entries
}

# has_entry I TEXT: a file that waits on node I has it
has_entry() { grep -qs "$2" "${home[$1]}"/state/audit.shipped/*.entries; }

@test "a new server gets the waiting entries, also if no further one comes" {
	servers_new 1 2
	cell secret set --local early-key <<<value
	until_so 60 has_entry 2 early-key
	mesh_up 3
	servers_join 3
	until_so 20 has_entry 3 early-key
}

@test "an auditor that hangs keeps no entry from the other servers" {
	servers_new 1 2 3
	cell secret set --local first-key <<<value
	until_so 60 has_entry 2 first-key
	hung=$(mesh_on 2 node_pids audit)
	kill -STOP "$hung"
	cell secret set --local second-key <<<value
	run until_so 5 has_entry 3 second-key
	kill -CONT "$hung"
	[ "$status" -eq 0 ]
	until_so 60 has_entry 2 second-key
}

is_refused() {
	cell -q secret set --local stray-key <<<value
	[[ $(cell health audit 2>&1) == *"${name[1]} does not know ${name[2]} as a server"* ]]
}

@test "a server takes no entry from a plain member that has a stale list of servers" {
	servers_new 1
	mesh_up 2
	mesh_join 2
	mesh_wait 2
	# A gateway that starts would correct the list, so only cellcore reads it again.
	printf '%s %s' "${name[1]}" "${name[2]}" >"${home[2]}/state/.servers"
	kill -HUP "${cores[2]}"
	until_so 30 is_refused
	has_entry 2 stray-key
	run ! has_entry 1 stray-key
}

@test "a grant works without a quorum, and its entry follows" {
	servers_start 3
	servers_at 1
	until_so 60 cell audit list
	mesh_kill 2
	mesh_kill 3
	cell secret set --local key <<<value
	is_reported() { ! cell health audit; }
	until_so 90 is_reported
	mesh_again 2
	servers_at 1
	until_so 90 prints 'started ok' outcomes secret.set
}
