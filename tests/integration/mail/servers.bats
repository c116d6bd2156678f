#!/usr/bin/env bats
# Mail on servers: cell-mail(8).

load "$CELL_TOP/tests/integration/backup/mesh"
load smtp

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	smtp_stop
	mesh_stop
}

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
	for n in {1..30}; do
		mesh_on $((n % 3 + 1)) mail_to "user$n@example.org"
	done
	until_so 60 has_lines "$smtp/mails" 30
	mail_to busy@example.org
	cell -q backup --mesh mesh.tar
	servers_lose 1 2 3

	touch "$smtp/open"
	servers_new 4
	cell -q restore mesh.tar
	until_so 100 smtp_got busy@example.org
	[ "$(wc -l <"$smtp/mails")" = 31 ]
	until_so 60 cell health mail
}
