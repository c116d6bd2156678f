#!/usr/bin/env bats
# The mark of a copy, its release, and the settings that a restore keeps. See cell-restore(1).
# shellcheck disable=SC2154 # the libraries set them

load mesh
load ../mail/smtp
load ../s3/server

ALL='mail payments chain egress schedules certificates network'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	smtp_start
	s3_start
}

teardown() {
	mesh_stop
	smtp_stop
	s3_stop
}

# holds I: the parts that health shows on node I
holds() { mesh_on "$1" cell health 2>&1 | sed -n 's/.*this is a copy, which holds \([^;]*\);.*/\1/p'; }
secret_of() { cell call secret Get "{\"name\": \"$1\"}" | jq -r '.value | @base64d'; }
secrets() { cell secret list --json | jq -r '.secrets[].name' | xargs; }

# original_saves [--mesh]: saved.tar has a mail that waits, and the cell radio, which has a network
original_saves() {
	servers_new 1
	smtp_use
	cell -q secret set motto <<<original
	mkdir radio
	cp "$CELL_BUILD/cells/greeter/greeter" radio/radio
	printf '[cell]\nexec = radio\n[sandbox]\nnetwork = host\nstate = no\n' >radio/radio.cell
	cell -q deploy ./radio
	cell -q mail hold
	mail_to ada@example.org
	cell -q backup "$@" saved.tar
	servers_lose 1
}

has_setting() { cell nucleus settings | grep -q "$1"; }

s3_use() {
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell -q blob s3 --secret s3 "$bucket/$1"
}

radio_runs() { cell ps --json | jq -e '.. | select(.cell? == "radio" and .state == "ready")'; }

@test "a copy holds all on each server, also on later ones and in its backup, until it is released" {
	original_saves --mesh
	servers_new 2
	run -2 cell restore --copy --same-mesh saved.tar
	run ! cell restore --release all
	cell -q restore --copy --with-secrets saved.tar
	[ "$(holds 2)" = "$ALL" ]
	run ! radio_runs
	run ! cell mail release
	[[ $output == *'cell restore --release mail'* ]]
	run ! cell mail test bob@example.org
	[[ $output == *'cell restore --release mail'* ]]
	until_so 60 mail_health_says 'cell restore --release mail'
	run ! cell gateway invite
	[[ $(cell gateway invite --server) == *' --copy '* ]]

	mesh_down 2
	mesh_again 2
	[ "$(holds 2)" = "$ALL" ]
	until_so 60 servers_vote 2 1
	mesh_up 3
	servers_join 3 2
	until_so 60 prints "$ALL" holds 3
	until_so 60 servers_vote 2 2
	servers_at 2
	run -2 cell restore --release post
	cell restore --release network --release chain
	[ "$(holds 3)" = 'mail payments egress schedules certificates' ]
	until_so 60 radio_runs
	until_so 60 cell -q backup --mesh copy.tar
	servers_lose 2 3

	servers_new 4 5
	cell -q restore --same-mesh copy.tar
	[ "$(holds 5)" = 'mail payments egress schedules certificates' ]
	run ! smtp_got ada@example.org
	cell restore --release all
	cell mail release
	until_so 60 mail_is ada@example.org mailbox
	run ! smtp_got ada@example.org
	[ "$(holds 5)" = '' ]
}

@test "the backup of a copy that holds nothing lists what will go out" {
	original_saves --mesh
	servers_new 2
	cell -q restore --copy saved.tar
	cell -q restore --release all
	until_so 60 cell -q backup --mesh copy.tar
	servers_lose 2

	servers_new 3
	run -0 cell restore copy.tar
	[[ $output != *'holds stay'* ]]
	[[ $output == *'this will go out'*'radio sends'* ]]
}

@test "the copy of a node has neither its name nor its secrets, and a damaged mark holds all" {
	original_saves
	mesh_up 2
	mesh_down 2
	rm -r "$CELL_STATEDIR" "$CELL_RUNDIR/node.conf"
	cell -q restore --copy saved.tar
	run ! grep '^name' "$CELL_RUNDIR/node.conf"
	cell -q init --name "${name[2]}"
	mesh_again 2
	[ "$(holds 2)" = "$ALL" ]
	[ "$(secrets)" = '' ]

	mesh_down 2
	cp "$CELL_TOP/tests/formats/copy-held-1" "$CELL_STATEDIR/backup.shipped/held"
	mesh_again 2
	[ "$(holds 2)" = 'mail network' ]
	cell -q init --server "${ip[2]}"
	until_so 60 servers_vote 2 1
	until_so 60 has_setting 'copy mail network'
	mesh_up 3
	servers_join 3 2
	until_so 60 prints 'mail network' holds 3
	servers_at 2
	mesh_down 2
	truncate -s 6 "$CELL_STATEDIR/backup.shipped/held"
	mesh_again 2
	[ "$(holds 2)" = "$ALL" ]
}

@test "any other restore lists what will go out, and keeps the settings from before it" {
	original_saves --mesh
	servers_new 2
	cell -q mail server --mailbox
	cell -q secret set motto <<<staging
	cell -q payment ledger stripe-key
	run -0 cell restore saved.tar
	[[ $output == *'will go out'*'mail, also that which waited'* ]]
	[[ $output == *'all that radio sends with its own network'* ]]
	[ "$(holds 2)" = '' ]
	[ "$(secret_of motto) $(secret_of smtp-key)" = 'staging sesame' ]
	cell payment accounts | grep stripe-key
	cell mail release
	until_so 60 mail_is ada@example.org mailbox
	run ! smtp_got ada@example.org
}

@test "a copy refuses the original's own server, and keeps a setting that the backup lacks" {
	servers_new 1
	s3_use original
	cell -q backup --mesh saved.tar
	servers_lose 1
	servers_new 2
	s3_use original
	run ! cell restore --copy saved.tar
	[[ $output == *"equals the original's"* ]]
	s3_use staging
	smtp_use
	cell -q restore --copy saved.tar
	[ "$(cell blob s3 --json | jq -r .url)" = "$bucket/staging" ]
	mail_to bob@example.org
	until_so 60 mail_health_says 'cell restore --release mail'
	run ! smtp_got bob@example.org
	cell restore --release mail
	until_so 60 smtp_got bob@example.org
}
