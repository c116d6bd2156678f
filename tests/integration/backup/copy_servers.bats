#!/usr/bin/env bats
# A copy has none of the original's servers and receivers, also after its release.
# shellcheck disable=SC2154 # the libraries set them

load mesh
load ../mail/smtp
load ../alert/webhook

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	smtp_start
	webhook_start
	python3 -B "$BATS_TEST_DIRNAME/sink.py" 2>sink.log 3>&- &
	sink_pid=$!
	until_so 60 test -s sink.port
	sink=http://127.0.0.1:$(<sink.port)
}

teardown() {
	mesh_stop
	smtp_stop
	webhook_stop
	kill "$sink_pid"
}

# urls: those of the servers for mail, points and events
urls() {
	{ cell mail server --json && cell influx server --json && cell analytics mixpanel --json; } | jq -r '.url // ""' | xargs
}

servers_set() {
	smtp_use
	cell -q secret set mixpanel --cell analytics <<<sesame
	cell -q influx server "$sink" --database "$1"
	mkdir -p "$CELL_RUNDIR/analytics.cell.d"
	printf '[sandbox]\nhosts = %s\n' "$sink" >"$CELL_RUNDIR/analytics.cell.d/host.conf"
	cell -q analytics mixpanel "$sink" --secret mixpanel
}

original_start() {
	servers_new 1
	servers_set original
	cell -q alert add "$hook_url/ops"
	cell -q alert add mailto:ops@example.org
	cell -q mail hold
	mail_to ada@example.org
}

@test "the copy of a mesh reaches only its own, and its advice works" {
	original_start
	cell -q backup --mesh saved.tar
	servers_lose 1
	servers_new 2
	run -0 env CELL_REMOTE_ENV=staging cell restore --with-secrets saved.tar --env staging
	said=$output
	[ "$(urls)" = '' ]
	[[ $said == *'cell restore --release all --env staging'* ]]
	[[ $said == *'the keys are those of the backup'*'cell-rotation(7)'* ]]
	run ! cell alert add mailto:dev@example.org
	[[ $output == *'no SMTP server'* ]]

	CELL_REMOTE_ENV=staging cell restore --release all --env staging
	cell mail release
	until_so 60 mail_is ada@example.org mailbox
	[ "$(cell alert --json | jq '.receivers | length')" = 0 ]
	run cell health --mesh --redundancy
	[[ $output != *'resume alert'* ]]

	servers_set staging
	[ "$(urls)" = "$smtp_url $sink $sink" ]
	cell alert add "$hook_url/staging"
	cell alert test
	[ -s "$hooks/staging" ]
	[ ! -s "$hooks/ops" ]
	run ! smtp_got ada@example.org
}

@test "a copy that holds all sends its own alerts" {
	original_start
	cell -q backup --mesh saved.tar
	servers_lose 1
	servers_new 2
	smtp_use
	cell -q alert add "$hook_url/staging"
	cell -q alert add mailto:dev@example.org
	cell -q restore --copy saved.tar
	cell alert test
	[ -s "$hooks/staging" ]
	smtp_got dev@example.org
	[ ! -s "$hooks/ops" ]
	run ! smtp_got ops@example.org
}

@test "the copy of a node has none either" {
	mesh_up 1
	servers_at 1
	servers_set original
	cell -q backup saved.tar
	mesh_down 1
	rm -r "$CELL_STATEDIR"
	cell -q restore --copy --with-secrets saved.tar
	mesh_again 1
	cell restore --release all
	[ "$(urls)" = '' ]
}

@test "the first deploy to a copy names its environment" {
	servers_new 1
	mkdir -p radio/radio
	cd radio
	cp "$CELL_BUILD/cells/greeter/greeter" radio/radio
	printf '[cell]\nexec = radio\n[sandbox]\nstate = no\n' >radio/radio.cell
	printf '%s\n' '[app]' 'cells = radio' '[env '{production,staging}$']\nservers = ssh://nowhere.invalid' >radio.app
	CELL_REMOTE_ENV=production cell -q deploy --env production
	run ! env CELL_REMOTE_ENV=staging cell deploy --env staging
	[[ $output == *'--accept other-env'* ]]
	cell -q backup --mesh ../saved.tar
	servers_lose 1
	servers_new 2
	cell -q restore --copy ../saved.tar
	CELL_REMOTE_ENV=staging cell deploy --env staging
	run ! cell deploy
	[[ $output == *'the environment staging'*'--accept other-env'* ]]
}

# copy_start: node 1 is a lone copy that holds all
copy_start() {
	mesh_up 1
	servers_at 1
	cell -q backup saved.tar
	mesh_down 1
	rm -r "$CELL_STATEDIR"
	cell -q restore --copy saved.tar
	mesh_again 1
}

@test "a copy's servers of format 1 are read" {
	copy_start
	gunzip <"$CELL_TOP/tests/formats/copy-servers-1.gz" >backup
	cell db -q restore backup
	[[ $(urls) == smtp://127.0.0.1:*' 'http://127.0.0.1:*' 'http://127.0.0.1:* ]]
	[ "$(cell influx server --json | jq -r .database)" = staging ]
}
