#!/usr/bin/env bats
# cell alert on one server.
# shellcheck disable=SC2154 # the helpers set variables

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/wakeups"
load "$CELL_TOP/tests/integration/mail/smtp"
load webhook

setup() {
	skip_unless_built egress
	skip_unless_built mail
	cd "$BATS_TEST_TMPDIR" || return
	webhook_start
}

teardown() {
	webhook_stop
	smtp_stop
	mesh_stop
}

backup_says() { [[ $(cell health backup) == *"$1"* ]]; }
has_metric() { cell telemetry metrics | grep -E "$1"; }
lines() { wc -l <"$hooks/$1"; }
has_lines() { [ -e "$hooks/$1" ] && (($(lines "$1") >= $2)); }

entries() { cell -q audit list --limit 0 --json | jq -r '.entries[] | "\(.action) \(.subject)"' | sort -u; }

@test "changes of receivers and of consensus keys are audit entries, without their secrets" {
	mesh_up 1
	cell -q init --server "${ip[1]}"
	until_so 30 servers_vote 1 1
	cell alert add "$hook_url/sesame"
	cell alert remove "$hook_url/sesame"
	cell alert heartbeat "$hook_url/sesame"
	cell alert after 1m
	cell consensus put mode sesame
	cell consensus txn put mode sesame
	cell consensus delete mode
	for entry in "alert."{add,remove,heartbeat}" $hook_url/..." 'alert.after 1m' consensus.txn "consensus."{put,delete}" mode"; do
		until_so 30 eval 'entries | grep -F "$entry"'
	done
	[[ $(cell audit list --limit 0 --json) != *sesame* ]]
}

@test "it refuses a receiver that would get nothing" {
	mesh_up 1
	run ! cell alert add "$hook_url/ops"
	[[ $output == *"cell init --server"* ]]
	cell -q init --server "${ip[1]}"
	until_so 30 servers_vote 1 1
	run ! cell alert add mailto:ops@example.org
	[[ $output == *"no SMTP server"*"cell mail server"* ]]
	smtp_start
	smtp_use
	for url in ops@example.org mailto: mailto:ops $'mailto:a@example.org\r\nBcc: b@example.org' \
		mailto:a@example.org,b@example.org http:// 'http://127.0.0.1/a b' http://me:sesame@127.0.0.1/; do
		run -2 cell alert add "$url"
		[[ $output != *sesame* ]]
	done
	run -2 cell alert after 0s
	run -2 cell alert heartbeat
	run -3 cell alert remove mailto:ops@example.org
	run ! cell alert test
	[ "$(cell alert --json | jq -c .receivers)" = '[]' ]
}

@test "a user's program keeps the verb" {
	printf '#!/bin/sh\necho mine\n' >cell-alert
	chmod +x cell-alert
	[ "$(PATH=$PATH:$PWD cell alert)" = mine ]
}

@test "a fault gives one mail and one webhook, also across a restart, and its text stays text" {
	local fault words='"},<!channel> Bcc: eve@example.org \u0041'
	servers_start 1
	fault=cell/backup@${name[1]}
	smtp_start
	smtp_use
	cell alert after 1s
	cell alert add mailto:ops@example.org
	cell alert add "$hook_url/ops"
	cell alert test
	[ "$(told test)" = firing ]
	smtp_got ops@example.org | grep -x 'Cell alert: test'
	[[ $(cell alert; cell nucleus settings; cell consensus get cell.settings/alert | tr -d '\0') != */ops* ]]

	cell -q backup --mesh --every 1d "$words"
	until_so 60 eval 'find . -name "*.tar" | grep -q .'
	rm -r "./$words"
	until_so 60 prints firing told "$fault"
	alerts_settle
	jq -r '.faults[].reason' "$hooks/ops" | grep -F '"},<!channel> Bcc:'
	smtp_got ops@example.org .plain | grep -F '"},<!channel> Bcc:'
	run ! grep -F '<!channel>' <(jq -r .text "$hooks/ops"; smtp_got ops@example.org 'del(.plain) | tojson')

	mesh_down 1
	mesh_again 1
	until_so 30 cell alert
	rounds_pass 10
	cell -q backup --every 0
	until_so 60 prints 'firing resolved' told "$fault"
	alerts_settle
	[ "$(smtp_got ops@example.org)" = "$(jq -r .text "$hooks/ops")" ]
}

# crash_loop CELL FAULT: the cell is healthy for six rounds after each crash
crash_loop() {
	cell alert after 1s
	cell alert add "$hook_url/ops"
	for _ in 1 2 3 4; do
		node_kill "$1"
		until_so 30 cell call "$1" greet '{"name": "Ada"}'
		rounds_pass 6
	done
	[ "$(told "$2")" = firing ]
}

@test "a cell that keeps crashing gives one alert, though it is healthy in between" {
	local fault
	servers_start 1
	fault=cell/greeter@${name[1]}
	cell -q run greeter
	crash_loop greeter "$fault"
	run -0 jq -r --arg name "$fault" '.faults[] | select(.name == $name).remedy' "$hooks/ops"
	eval "${output#look at: }"
	until_so 90 prints 'firing resolved' told "$fault"
}

@test "so does a deployed one, also after health has forgotten its crashes" {
	servers_start 1
	mkdir hello
	cp "$CELL_BUILD/cells/greeter/greeter" hello/hello
	printf '[cell]\nname = hello\n[deploy]\nwait = 10ms\n' >hello/hello.cell
	cell -q deploy ./hello
	crash_loop hello cell/hello
	node_kill hello
	# An order clears the trouble of a deployment.
	cell -q scale hello 2
	until_so 30 cell health --mesh
	rounds_pass 5
	[ "$(told cell/hello)" = firing ]
	until_so 90 prints 'firing resolved' told cell/hello
	[ -z "$(told "cell/hello@${name[1]}")" ]
}

restarts_of() { cell ps "$1" --json | jq '[.. | .restarts? | numbers] | max'; }

@test "clean exits under restart = always are no crashes" {
	servers_start 1
	mkdir hello
	cp "$CELL_BUILD/cells/greeter/greeter" hello/hello
	printf '[cell]\nname = hello\nrestart = always\n' >hello/hello.cell
	cell -q run ./hello
	cell alert after 1s
	cell alert add "$hook_url/ops"
	for i in 1 2 3 4; do
		kill "$(node_pids hello)"
		until_so 30 prints "$i" restarts_of hello
		until_so 30 cell -q health hello
		rounds_pass 6
	done
	[ -z "$(told "cell/hello@${name[1]}")" ]
}

@test "a failed delivery is repeated, shows in health, and stops the heartbeat" {
	local beats
	servers_start 1
	cell alert after 1s
	cell alert heartbeat "$hook_url/beats"
	until_so 30 has_lines beats 3

	echo 302 >"$hooks/ops.status"
	cell alert add "$hook_url/ops"
	until_so 60 backup_says "an alert does not reach $hook_url/...: it answers with HTTP status 302"
	run -8 cell health
	beats=$(lines beats)
	until_so 30 has_lines ops.refused $(($(lines ops.refused) + 3))
	[ "$(lines beats)" = "$beats" ]
	run -4 cell alert test

	rm "$hooks/ops.status"
	until_so 60 cell health
	until_so 30 has_lines beats $((beats + 3))
	[ "$(head -n 1 "$hooks/ops")" = "$(head -n 1 "$hooks/ops.refused")" ]
	[ "$(told "check/backup@${name[1]}")" = firing ]

	echo 500 >"$hooks/beats.status"
	until_so 60 backup_says 'the heartbeat does not reach'
	cell alert heartbeat --off
	until_so 60 cell health
}

@test "each check is a metric, and without alerts or scrapes nothing wakes" {
	local check pid before
	servers_start 1
	[ -z "$(node_pids backup)" ]
	until_so 60 has_metric '^cell_health_mesh.* 1$'
	for check in $(cell health --mesh --redundancy --json | jq -r '.checks[] | "\(.check).*\(.result)"'); do
		has_metric "^cell_health_check[{].*$check.* 1$"
	done
	has_metric '^cell_health_check[{].*"backup".*"failed".* 1$'

	cell -q backup --mesh --every 1d --pipe 'exit 1'
	until_so 60 backup_says 'has failed'
	has_metric '^cell_instances_unhealthy[{].*cell="backup".* 1$'
	until_so 60 has_metric '^cell_health_faults[{].*cell="backup".* 1$'
	has_metric '^cell_health_node[{].* 0$'

	cell -q backup --every 0
	cell alert after 1s
	cell alert add "$hook_url/ops"
	rounds_pass 2
	cell alert remove "$hook_url/ops"
	pid=$(node_pids backup)
	rests() { before=$(sleeps "$pid") && sleep 3 && [ "$(sleeps "$pid")" = "$before" ]; }
	until_so 30 rests
}

@test "a stored ledger is read, so its fault gets only its all-clear" {
	servers_start 1
	cell alert after 1s
	cell alert add "$hook_url/ops"
	rounds_pass 1
	mesh_down 1
	# The file has the id of another receiver.
	LC_ALL=C sed "s/0123456789abcdef/$(grep -aoE '[0-9a-f]{16}' "${home[1]}"/state/nucleus*/settings | head -n 1)/" \
		"$CELL_TOP/tests/formats/alert-ledger-1" >"${home[1]}/state/backup.shipped/alerts"
	mesh_again 1
	until_so 60 prints resolved told cell/front@two
}
