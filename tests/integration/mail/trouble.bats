#!/usr/bin/env bats
# Wrong settings, large mail, and mail that an earlier release has stored: cell-mail(8).

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/clock"
load smtp

setup() {
	clock_start 5
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	smtp_stop
	node_stop && clock_stop
}

# refused TEXT ARGUMENT...: `cell mail server` refuses them, and says so
refused() {
	run ! cell mail server "${@:2}"
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}

@test "wrong settings are refused at once" {
	local url=smtp://127.0.0.1:1 from=--from=a@example.org
	refused smtp://HOST:587 127.0.0.1 $from
	refused smtp://HOST:587 smtp://me:secret@127.0.0.1 $from
	refused --from $url
	refused "the server's URL" $from
	refused 'needs both' $url $from --user me
	refused 'only with TLS' $url $from --user me --password-secret key --no-tls
	refused 'cell secret set' $url $from --user me --password-secret key
	refused 'as PEM' $url $from --ca-file "$BATS_TEST_FILENAME"
	[ "$(cell mail server --json | jq -r .url)" = '' ]
}

@test "smtps needs a trusted certificate, and smtp needs STARTTLS unless the owner says so" {
	smtp_start tls
	cell mail server "$smtp_url" --from a@example.org
	run -4 cell mail test ada@example.org
	[[ $output == *certificate* ]]
	smtp_use
	cell mail test ada@example.org
	smtp_got ada@example.org
	smtp_stop

	smtp_start plain
	smtp_use
	run -4 cell mail test ada@example.org
	[[ $output == *'add --no-tls'* ]]
	[ ! -s "$smtp/offered" ]
	cell mail server "$smtp_url" --from a@example.org --no-tls
	cell mail test ada@example.org
	cell health mail
}

@test "an unknown id is refused also before the first mail" {
	run -3 cell mail list --after 0123456789abcdef01234567
}

@test "the removal of the password warns, and health tells of it with no mail waiting" {
	smtp_start
	smtp_use
	until_so 60 cell health mail
	run -0 cell secret remove smtp-key
	until_so 30 mail_health_says smtp-key
	[[ $output == *'mail has lost smtp-key'* ]]
	sh -c "$(grep -o 'cell secret set.*' <<<"$output")" <<<sesame
	until_so 60 cell health mail
}

@test "mail waits for the right password, also over a restart of the node" {
	smtp_start
	smtp_use wrong
	mail_to ada@example.org
	until_so 60 mail_health_says 'mail is stuck: 535'
	cell -q secret remove smtp-key
	until_so 60 mail_health_says smtp-key
	kill "$core"
	wait "$core"
	node_run
	cell -q secret set smtp-key --cell mail <<<sesame
	until_so 90 smtp_got ada@example.org
	until_so 60 cell health mail
}

@test "a mistyped address is no fault, but three refused ones in a row are" {
	smtp_start
	smtp_use
	for to in unknown1 unknown1 unknown2; do
		mail_to $to@example.org
		until_so 60 mail_is $to@example.org refused
	done
	# This command sets the health anew.
	cell mail drop --state mailbox
	cell health mail
	mail_to unknown3@example.org
	until_so 60 mail_health_says 'were refused: 550'
	mail_to ada@example.org
	until_so 60 cell health mail
}

@test "mail waits while the server refuses its sender" {
	smtp_start
	touch "$smtp/unverified"
	smtp_use
	mail_to ada@example.org
	until_so 60 mail_health_says 'mail is stuck: 550'
	rm "$smtp/unverified"
	until_so 90 smtp_got ada@example.org
	until_so 60 cell health mail
}

@test "a held queue takes mail and sends none, also after a restart, until it is released" {
	smtp_start
	smtp_use
	cell mail hold
	cell health mail
	mail_to ada@example.org
	until_so 60 mail_health_says 'cell mail release'
	run ! cell mail test bob@example.org
	[[ $output == *'the queue is held'* ]]
	node_kill mail
	until_so 60 mail_health_says 'cell mail release'
	[ "$(cell mail list --json | jq -c '[.mails[].attempts]')" = '[0]' ]
	[ ! -s "$smtp/offered" ]
	cell mail release
	until_so 60 smtp_got ada@example.org
	until_so 60 cell health mail
}

@test "many mails to one slow recipient hold up no other" {
	smtp_start
	smtp_use
	for _ in {1..20}; do
		mail_to slow@example.org
	done
	cell mail test ada@example.org
	touch "$smtp/open"
	until_so 90 has_lines "$smtp/mails" 21
	[ -z "$(sort "$smtp/ids" | uniq -d)" ]
}

# hang_to FIRST LAST: mail to so many recipients of one domain, for whom the server stalls
hang_to() {
	local i
	for i in $(seq "$1" "$2"); do
		mail_to "hang$i@example.org"
	done
}

list_says() { [[ $(cell mail list --json | jq -r '.mails[].error') == *"$1"* ]]; }

@test "many slow recipients leave places for others, and a mail that gets none is reported" {
	smtp_start
	smtp_use
	hang_to 1 36
	cell mail test ada@example.org
	hang_to 37 70
	until_so 60 mail_health_says 'mail waits for a connection'
	until_so 60 list_says 'waits for a connection'
	cell mail test ada@example.net
	touch "$smtp/open"
	until_so 90 has_lines "$smtp/mails" 72
	until_so 60 cell health mail
}

@test "an attempt that is killed is repeated under its Message-ID" {
	smtp_start
	smtp_use
	mail_to slow@example.org
	until_so 60 has_lines "$smtp/ids" 1
	node_kill mail
	touch "$smtp/open"
	until_so 100 has_lines "$smtp/ids" 2
	until_so 60 mail_is slow@example.org sent
	[ "$(uniq "$smtp/ids" | wc -l)" = 1 ]
}

attach() {
	printf '{"to": [{"address": "ada@example.org"}], "attachments": [{"name": "data", "data": "'
	base64 -w0 data
	echo '"}]}'
}

@test "the largest mail goes from the mailbox to the server, and a larger one is refused" {
	head -c 10M /dev/urandom >data
	attach | cell call mail Send -
	cell mail show --raw >raw
	smtp_start
	smtp_use
	cell mail retry --state mailbox
	until_so 90 mail_is ada@example.org sent
	[ "$(smtp_got ada@example.org .files.data)  data" = "$(sha256sum data)" ]
	echo >>data
	run -2 cell call mail Send - < <(attach)
	[[ $output == *'limit 10485760'* ]]
}

@test "a waiting mail and the settings of format 1 go on" {
	gunzip <"$CELL_TOP/tests/formats/mail-1.gz" >backup
	cell db -q restore backup
	[ "$(cell mail server --json | jq -r .sender.address)" = old@example.org ]
	smtp_start
	smtp_use
	cell mail retry --state waiting
	until_so 60 smtp_got ada@example.org
}

@test "a hold of format 2 lasts until it is released" {
	gunzip <"$CELL_TOP/tests/formats/mail-2.gz" >backup
	cell db -q restore backup
	smtp_start
	smtp_use
	until_so 60 mail_health_says 'the queue is held'
	cell mail release
	until_so 60 smtp_got ada@example.org
}

@test "no part of a subject's address stays in a server's reply" {
	smtp_start
	smtp_use
	echo '550 5.2.1 The mailbox of REMOTE.Quokka, or quokka at wombat.test, is disabled' >"$smtp/relay"
	cell call mail Send '{"to": [{"address": "remote.quokka+5@wombat.test"}], "subject": "Hello", "text": "Hello",
		"about": "club/member:7"}'
	until_so 60 mail_is remote.quokka+5@wombat.test refused
	cell security forget --yes club/member:7
	[[ $(cell mail list --json | jq -r '.mails[].error') == '550 5.2.1 The mailbox of '*' is disabled' ]]
	run -1 grep -rliE -D skip 'quokka|wombat' "$dir"
}
