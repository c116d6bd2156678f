#!/usr/bin/env bats
# cell alert on several servers, and in a restored mesh.
# shellcheck disable=SC2154 # the helpers set variables

load "$CELL_TOP/tests/integration/backup/mesh"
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

sender_find() {
	local sender
	sender=$(cell alert --json | jq -r .sender)
	sender=${sender#node}
	echo "${sender%%-*}"
}

@test "a lost sender gives one alert and one all-clear, and the last server tells by mail" {
	local lost last n
	servers_start 3
	smtp_start
	smtp_use
	cell alert after 4s
	cell alert add "$hook_url/ops"
	cell alert add mailto:ops@example.org
	until_so 90 prints firing told "check/backup@${name[1]}"
	alerts_settle
	n=$(wc -l <"$hooks/ops")

	lost=$(sender_find)
	last=$((lost % 3 + 1))
	servers_at "$last"
	mesh_kill "$lost"
	until_so 120 prints firing told "node/${name[lost]}"
	rounds_pass 6
	mesh_again "$lost"
	servers_at "$last"
	until_so 120 prints 'firing resolved' told "node/${name[lost]}"
	alerts_settle
	[ "$(wc -l <"$hooks/ops")" = $((n + 2)) ]

	mesh_kill "$lost" $((last % 3 + 1))
	until_so 120 eval "smtp_got ops@example.org | grep -x 'Cell alert: majority/${name[last]}'"
	mesh_again "$lost"
	mesh_again $((last % 3 + 1))
	until_so 120 prints 'firing resolved' told "majority/${name[last]}"
	alerts_settle
	[ "$(told "check/backup@${name[1]}")" = firing ]
	[ "$(smtp_got ops@example.org)" = "$(jq -r .text "$hooks/ops")" ]
}

@test "another server sends what the sender cannot, and one that never can is a fault" {
	local first second
	servers_start 3
	cell alert after 2s
	cell alert heartbeat "$hook_url/beats"
	rounds_pass 1
	first=$(sender_find)
	second=$((first % 3 + 1))
	mesh_on "$first" cell -q disable egress
	servers_at "$second"
	cell alert add "$hook_url/ops"
	until_so 90 prints firing told "check/backup@${name[1]}"
	[ "$(sender_find)" != "$first" ]

	mesh_on "$first" cell -q disable backup
	until_so 90 prints firing told check/settings
	run -8 cell health --mesh --redundancy
	[[ $output == *'it sends no alerts'*'cell enable backup && cell run backup'* ]]
	mesh_on "$first" sh -c 'cell enable backup && cell run backup'
	until_so 90 prints 'firing resolved' told check/settings
}

@test "a restored mesh does not alert the receivers of the original, and keeps its own" {
	servers_new 1
	cell alert add "$hook_url/ops"
	cell -q backup --mesh mesh.tar
	servers_lose 1

	servers_new 2
	cell alert add "$hook_url/staging"
	cell -q restore mesh.tar
	cell alert test
	[ -s "$hooks/staging" ]
	[ ! -s "$hooks/ops" ]
	servers_lose 2

	servers_new 3
	run -0 cell -q restore mesh.tar
	[[ $output == *"cell nucleus resume alert"* ]]
	run ! cell alert test
	run -8 cell health --mesh --redundancy
	[[ $output == *"cell nucleus resume alert"* ]]
	[ -z "$(cell alert --json | jq -r .sender)" ]
	cell nucleus resume alert
	rounds_pass 0
	cell alert test
	[ "$(told test)" = firing ]
}
