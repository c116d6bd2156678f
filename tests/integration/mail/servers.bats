#!/usr/bin/env bats
# Mail on servers: cell-mail(8).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/clock"
load smtp

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	smtp_stop
	mesh_stop && clock_stop
}

n_sent() { cell mail list --state sent --json | jq '.mails | length'; }

@test "the mailbox of one node grows to three servers, and accepted mail outlives its node" {
	mesh_up 1
	mail_to early@example.org
	cell health mail
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 1
	until_so 60 mail_to kept@example.org
	until_so 60 mail_health_says 'mail stays in the local mailbox'
	cell mail server --mailbox
	until_so 60 cell health --mesh

	smtp_start
	smtp_use
	mail_to busy@example.org
	until_so 60 has_lines "$smtp/offered" 1
	mesh_kill 1
	touch "$smtp/open"
	until_so 100 smtp_got busy@example.org
	servers_at 3
	until_so 60 mail_is early@example.org mailbox
}

@test "three servers send each mail once, and a restored mesh sends what was waiting" {
	servers_new 1 2 3
	cell mail
	until_so 60 cell health --mesh
	smtp_start
	smtp_use
	cell mail hold
	for n in {1..30}; do
		[ "$n" != 7 ] || { [ ! -s "$smtp/offered" ] && mesh_on 2 cell mail release; }
		mesh_on $((n % 3 + 1)) mail_to "user$n@example.org"
	done
	# A mail whose outcome is not in the backup would be sent again.
	until_so 60 prints 30 n_sent
	mail_to busy@example.org
	cell -q backup --mesh mesh.tar
	servers_lose 1 2 3

	touch "$smtp/open"
	servers_new 4 5 6
	cell -q restore mesh.tar
	until_so 100 smtp_got busy@example.org
	[ "$(wc -l <"$smtp/mails")" = 31 ]
	until_so 60 cell health mail
}

@test "a deploy goes on while health tells of the mailbox, and --data deletes only its mail" {
	compile_setup
	servers_new 1
	mail_to owner@example.org
	until_so 60 mail_health_says mailbox
	project_enter "${home[1]}/app/club" club
	cp "$BATS_TEST_DIRNAME"/club/{club.c,welcome.*} .
	cellc --start $flags -o club club.c $main $libs
	printf '%s\n' '[cell]' 'exec = club' '[uses]' 'celldb = app macro' 'mail = app' >club.cell
	cd ..
	printf '%s\n' '[app]' 'cells = club' >society.app
	cell -q deploy
	cell call club join '{"address": "ada@example.org"}'
	until_so 60 mail_is ada@example.org mailbox
	cell app remove --data society <<<society
	[ "$(cell mail list --json | jq -r '.mails[].to')" = owner@example.org ]
}

@test "mail from a server whose clock was ahead does not wait for that time" {
	clock_start
	servers_new 1 2 3
	smtp_start
	smtp_use
	clock_set +8h
	mail_to busy@example.org
	until_so 60 has_lines "$smtp/offered" 1
	clock_set +0
	touch "$smtp/open"
	until_so 60 smtp_got busy@example.org
}

@test "a hold names the server that it could not ask" {
	servers_new 1 2 3
	cell mail
	until_so 60 cell health --mesh
	mesh_kill 3
	until_so 60 cell mail hold
	run -0 cell mail hold
	[[ $output == *"${name[3]} does not answer"* ]]
}

all_are_sent() {
	for node in 1 2 3; do
		if mesh_on $node mail_health_says 'cannot begin'; then touch complained; fi
	done
	prints 30 n_sent
}

@test "servers that race for a mail stay healthy" {
	servers_new 1 2 3
	cell mail
	until_so 60 cell health --mesh
	smtp_start
	smtp_use
	cell mail hold
	for n in {1..30}; do mesh_on $((n % 3 + 1)) mail_to "user$n@example.org"; done
	cell mail release
	until_so 60 all_are_sent
	[ ! -e complained ]
}
