#!/usr/bin/env bats
# A server that refuses to relay, or limits its connections: cell-mail(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load smtp

setup() {
	node_start
	smtp_start
	smtp_use
}
teardown() {
	smtp_stop
	node_stop
}

n_mails() { cell mail list --json --state "$1" | jq '.mails | length'; }

# send_all PREFIX N: so many mails become due at once
send_all() {
	local i
	cell mail hold
	for i in $(seq "$2"); do
		mail_to "$1$i@example.org"
	done
	cell mail release
}

@test "mail waits while the server refuses to relay, and a good mail does not hide that" {
	echo '554 Relay access denied' >"$smtp/relay"
	send_all remote 20
	until_so 60 prints 20 n_mails stuck
	until_so 60 mail_health_says 'mail is stuck: 554'
	cell mail test ada@example.org
	mail_health_says 'mail is stuck: 554'
	rm "$smtp/relay"
	until_so 90 has_lines "$smtp/mails" 21
	until_so 60 cell health mail
}

@test "a good mail hides neither a failed one, nor refusals that do not blame the address" {
	echo '550 relay not permitted' >"$smtp/relay"
	send_all remote 3
	until_so 60 mail_health_says 'were refused: 550 relay'
	mail_to spam@example.org
	until_so 60 mail_is spam@example.org failed
	cell mail test ada@example.org
	# These commands set the health anew.
	cell mail drop --state mailbox
	mail_health_says 'mail has failed: 554'
	cell mail drop --state failed
	mail_health_says 'cell mail retry --state refused'
	rm "$smtp/relay"
	cell mail retry --state refused
	until_so 60 has_lines "$smtp/mails" 4
	until_so 60 cell health mail
}

@test "a server with three places gets few more connections than mails" {
	echo 3 >"$smtp/places"
	send_all member 60
	until_so 100 has_lines "$smtp/mails" 60
	wc -l "$smtp/connections"
	[ "$(wc -l <"$smtp/connections")" -le 95 ]
	until_so 60 cell health mail
}
