# A real SMTP server for stories: smtp_server.py. Its files are in $smtp.

load "$CELL_TOP/tests/lib/until"

# smtp_start [starttls|tls|plain]: sets $smtp_url
smtp_start() {
	local scheme=smtp
	[ "${1:-}" != tls ] || scheme=smtps
	smtp=$(mktemp -d "$BATS_TEST_TMPDIR/smtp.XXXXXX")
	touch "$smtp"/{mails,offered,ids}
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=smtp \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$smtp/key.pem" -out "$smtp/cert.pem" 2>/dev/null
	env -C "$smtp" /usr/bin/python3 "$CELL_TOP/tests/integration/mail/smtp_server.py" \
		"${1:-starttls}" sesame 2>"$smtp/log" 3>&- &
	smtp_pid=$!
	until_so 60 test -s "$smtp/port" || { cat "$smtp/log"; return 1; }
	smtp_url=$scheme://127.0.0.1:$(<"$smtp/port")
}

smtp_stop() {
	[ -n "${smtp_pid:-}" ] || return 0
	kill "$smtp_pid"
	wait "$smtp_pid" || true
	smtp_pid=
}

# smtp_use [PASSWORD]: the mesh sends its mail there
smtp_use() {
	cell -q secret set smtp-key --cell mail <<<"${1:-sesame}"
	cell -q mail server "$smtp_url" --from 'Café Club <club@example.org>' --user apikey \
		--password-secret smtp-key --ca-file "$smtp/cert.pem"
}

# smtp_got ADDRESS [FILTER]: of each mail that the server has accepted for it; fails if there is none
smtp_got() { jq -er --arg to "$1" "select(.envelope | any(. == \$to)) | ${2:-.subject}" "$smtp/mails"; }

# mail_to ADDRESS...: send one mail to them
mail_to() {
	jq -n '{to: [{address: $ARGS.positional[]}], subject: "Hello", text: "Hello"}' --args "$@" |
		cell call mail Send - >/dev/null
}

# mail_is ADDRESS STATE: its newest mail is in this state
mail_is() { [ "$(cell mail list --json --to "$1" | jq -r '.mails[0].state')" = "$2" ]; }

# mail_health_says TEXT
mail_health_says() { [[ $(cell health mail --json | jq -r '.instances[].reason') == *"$1"* ]]; }
