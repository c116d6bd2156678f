#!/usr/bin/env bats
# The mailbox, and a real SMTP server: cell-mail(1), cell-mail(8).

load "$CELL_TOP/tests/lib/node"
load smtp

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	smtp_stop
	node_stop
}

@test "mail lands in the mailbox, once for each key, and a line break is refused" {
	[ "$(cell mail list --json | jq '.mails | length')" = 0 ]
	run -3 cell mail show
	[[ $(cell db tables 2>&1) != *cell_mail* ]]
	for _ in 1 2; do
		cell call mail Send --key one \
			'{"to": [{"address": "Ada@example.org"}], "subject": "Grüße", "text": "a=b", "html": "<p>"}'
	done
	mail_to bob@example.org
	run -2 mail_to $'eve@example.org\r\nRCPT TO:<x@example.org>'
	[[ $output == *'to: the address has a line break'* ]]
	run -2 cell call mail Send '{"to": [{"address": "a@example.org"}], "subject": "a\nBcc: b"}'
	[[ $output == *'the subject has a line break'* ]]

	[ "$(cell mail list --json | jq -r '.mails[].preview' | xargs)" = 'Hello a=b' ]
	[[ $(cell mail show --to ada@example.org) == *'State: mailbox'*'Subject: Grüße'*$'\n\na=b' ]]
	[ "$(cell mail show --to ada@example.org --html)" = '<p>' ]
	cell mail show --raw | grep '^To: <bob@example.org>'
	cell health mail
	run -2 cell mail drop
	run -2 cell mail drop --state mailbox --to ''
	[ "$(cell mail drop --state mailbox --json | jq .mails)" = 2 ]
}

@test "the list has pages, and new mail does not shift them" {
	local name last
	page() { cell mail list --json -n 2 "$@" | jq -r '[.mails[].to[:1], .more] | join(" ")'; }
	for name in a b a c d e; do
		mail_to $name@example.org
	done
	run -0 cell mail list -n 2
	last=${output##*--after }
	last=${last:0:24}
	mail_to f@example.org
	[ "$(page --after "$last")" = 'c a true' ]
	[ "$(page --after "$last" --state mailbox)" = 'c a true' ]
	[ "$(page --after "$last" --state sent)" = false ]
	[ "$(page --after "$last" --to a@example.org)" = 'a a false' ]
	last=$(cell mail list --json -n 2 --after "$last" | jq -r '.mails[-1].id')
	[ "$(page --after "$last")" = 'b a false' ]
	cell mail drop "$last"
	run -3 cell mail list --after "$last"
	[[ $output == *"there is no mail '$last'"* ]]
}

@test "Python reads names, subjects and attachments back unchanged, over STARTTLS" {
	local name='Zoë "Z" Åström-Żółć, 日本語のとても長い名前の持ち主' file='Rechnung für "Zoë" 100%.pdf'
	local subject=' Grüße 🎉 =?utf-8?Q?x?= und ein Betreff, der für eine Zeile viel zu läng ist '
	local text
	text=$'.\n..é \n--=_mixed\n'$(printf 'ü%.0s' {1..600})
	smtp_start
	smtp_use
	head -c 70000 /dev/urandom >data
	jq -n --arg name "$name" --arg subject "$subject" --arg text "$text" --arg file "$file" \
		--arg data "$(base64 -w0 data)" '{
		to: [{address: "zoe@example.org", $name}], cc: [{address: "cc@example.org", name: "Doe, J."}],
		bcc: [{address: "bcc@example.org"}], replyTo: {address: "help@example.org"}, $subject, $text,
		html: "<img src=\"cid:logo\">", headers: [{name: "X-Order", value: "7"}],
		attachments: [{name: $file, $data}, {name: "a.png", type: "image/png", contentId: "logo"},
			{name: "a.eml", type: "message/rfc822"}]}' |
		cell call mail Send -
	until_so 60 mail_is zoe@example.org sent
	diff <(smtp_got bcc@example.org '.from[], .to[], .cc[], .bcc, ."reply-to"[], ."x-order", .subject, .plain, .html, .types') - <<-E
		Café Club|club@example.org
		$name|zoe@example.org
		Doe, J.|cc@example.org
		null
		|help@example.org
		7
		$subject
		$text
		<img src="cid:logo">
		multipart/mixed multipart/alternative text/plain multipart/related text/html image/png application/octet-stream application/octet-stream
	E
	[ "$(jq -r --arg file "$file" '.files[$file]' "$smtp/mails")  data" = "$(sha256sum data)" ]
	run -3 cell mail show --raw
}

@test "a 4xx is retried under one Message-ID, a 5xx is not, and neither holds up other mail" {
	smtp_start
	smtp_use
	mail_to slow@example.org
	mail_to spam@example.org
	mail_to unknown@example.org ada@example.org busy@example.org
	mail_to grey@example.org
	until_so 60 mail_is grey@example.org sent
	[ "$(grep grey "$smtp/ids" | uniq -c | awk '{ print $1 }')" = 2 ]
	until_so 60 smtp_got ada@example.org
	mail_is slow@example.org waiting

	touch "$smtp/open"
	until_so 60 mail_is slow@example.org sent
	until_so 60 mail_is busy@example.org refused
	[ "$(smtp_got ada@example.org '."message-id"')" = "$(smtp_got busy@example.org '."message-id"')" ]
	[ "$(grep -c -e spam -e unknown -e ada "$smtp/offered")" = 3 ]
	cell mail show --to ada@example.org | grep 'unknown@example.org: refused: 550-5.1.1 no such user'
	until_so 60 mail_health_says 'mail has failed: 554 5.7.1 no thanks'
	cell mail drop --state failed
	until_so 60 cell health mail
}
