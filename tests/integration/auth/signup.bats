#!/usr/bin/env bats
# Sign-up, reset and login by mailed link, on one node.

load signup

setup_file() {
	node_start 'log = log'
	export dir core
	mkdir -p "$CELL_STATEDIR/http"
	printf '[http]\naccess-log = yes\n' >"$CELL_STATEDIR/http/http.conf"
	cell -q http add auth
	url=$(cell http address)
	export url
	cd "$BATS_FILE_TMPDIR" || return
	email=early@example.org ask signup >status-at-first
}
teardown_file() { node_stop; }

# Each test has a mail address and a client's address of its own.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	email=ada$BATS_TEST_NUMBER@example.org
	export CURL_HOME=$PWD
	echo "interface = 127.0.1.$BATS_TEST_NUMBER" >.curlrc
	cell -q auth signup on --url "$url" --link-path /auth/pages/confirm --mails-per-hour 1000
}

@test "it is off at first, turning it on warns, and turning it off stops its links" {
	[ "$(<"$BATS_FILE_TMPDIR/status-at-first")" = 404 ]
	run -0 cell -q auth signup on
	[[ $output == *'auth::protected admits anybody'* ]]
	sign_up
	token=$(mailed login)
	cell auth signup off
	[ "$(confirm "$token")" = 404 ]
	[ "$(http_code /auth/pages/signup)" = 404 ]
	[ "$(login "$email")" = 200 ]
}

@test "the forms make a user without roles, and a scanner's GET uses nothing up" {
	http_get '/auth/pages/signup?next=/cart' | grep -F "action='/auth/pages/signup?next=/cart'"
	[ "$(post 'pages/signup?next=/cart' -d "email=${email^^}" -d password=planted-early)" = 200 ]
	run -3 cell auth users "$email"
	link=$(last_link)
	http_get "${link#"$url"}&password=planted-early" -D headers | grep 'Create your account'
	[ "$(header referrer-policy) $(header cache-control)" = 'strict-origin no-store' ]
	[ "$(post pages/confirm -d "${link#*\?}" -d password=short -d "name='><b>")" = 400 ]
	grep 'a password needs at least 8' reply
	grep -F "value='&#39;&#62;&#60;b&#62;'" reply
	[ "$(post pages/confirm -d "${link#*\?}" -d "password=$PASSWORD" -d name=Zoë -c jar)" = 303 ]
	[ "$(header location)" = /cart ]
	[ "$(http_get /auth/me -b jar | jq -c '[.name, .email, .grants]')" = "[\"Zoë\",\"$email\",[]]" ]
	http_get "${link#"$url"}" | grep 'this link was used'
	[ "$(post pages/login -d "email=$email" -d password=planted-early)" = 403 ]
	[ "$(post pages/login -d "email=${email^}" -d "password=$PASSWORD")" = 303 ]
}

@test "a reset ends the old password, sessions and links" {
	sign_up
	ticket=$(trade "$(got access_token)")
	[ "$(claim "$ticket" email)" = "$email" ]
	first=$(mailed reset) second=$(mailed reset) other=$(mailed login)
	[ "$(http_code /auth/me -b jar)" = 200 ]
	[ "$(confirm "$first" -d password=another-one -c new)" = 200 ]
	[ "$(http_code /auth/me -b jar) $(http_code /auth/me -b new)" = '401 200' ]
	refuses 'has ended' renew "$ticket"
	[ "$(check "$first") $(check "$second") $(check "$other")" = '401 401 401' ]
	[ "$(login "$email") $(login "$email" another-one)" = '401 200' ]
}

@test "a user removes the own account with its password, unless the owner has added it" {
	sign_up
	[ "$(post remove -b jar -d "password=$PASSWORD")" = 403 ]
	run -2 cell auth signup --removal yes
	cell auth signup --removal on
	[ "$(post remove -d "password=$PASSWORD")" = 401 ]
	[ "$(post remove -b jar -d password=wrong-one)" = 403 ]
	cell auth users "$email"
	[ "$(post remove -b jar -d "password=$PASSWORD")" = 204 ]
	run -3 cell auth users "$email"
	[ "$(http_code /auth/me -b jar)" = 401 ]
	sign_up

	cell auth add user-1 <<<"$PASSWORD"
	[ "$(post login -d username=user-1 -d "password=$PASSWORD" -c jar)" = 200 ]
	[ "$(post remove -b jar -d "password=$PASSWORD")" = 403 ]
	grep "only the site's owner" reply
}

@test "a login link works once, sets no password, and is in no log or table of auth" {
	sign_up
	token=$(mailed login)
	[ "$(http_code "/auth/pages/confirm?token=$token")" = 200 ]
	{ cell logs auth; cell logs http; cell logs mail; cell db scan auth_links --json; } >seen
	grep -F "$email" seen
	run -1 grep "${token: -20}" seen
	[ "$(confirm "${token%????????}00000000")" = 401 ]
	[ "$(confirm "$token" -d password=another-one)" = 400 ]
	[ "$(confirm "$token") $(got user)" = "200 $user" ]
	[ "$(confirm "$token")" = 401 ]
	[ "$(http_code /auth/me -b jar)" = 200 ]
}

@test "only the holder of a link learns whether the address has an account" {
	sign_up
	for email in "$email" "no-$email"; do
		for purpose in signup reset login; do
			[ "$(check "$(mailed $purpose)")" = 200 ]
			got action
		done
	done >actions
	[ "$(xargs <actions)" = 'reset reset login signup signup signup' ]
}

@test "all spellings of an address share the limit on guesses, with or without an account" {
	sign_up
	cell -q auth add "old-$email" <<<"$PASSWORD"
	for name in "$email" "no-$email" "old-$email"; do
		for _ in 1 2 3 4 5; do [ "$(login "${name^^}" wrong)" = 401 ]; done
		[ "$(login "$name")" = 429 ]
	done
}

@test "mails are limited for an address, a client and the node" {
	[ "$(ask reset) $(ask reset) $(ask reset) $(email=${email^^} ask reset)" = '204 204 204 429' ]
	[ "$(header retry-after)" -gt 3000 ]
	[ "$(cell mail list --to "$email" --json | jq '.mails | length')" = 3 ]
	cell auth signup --mails-per-hour 1
	[ "$(ask login) $(ask login)" = '204 429' ]
	refuses mails-per-hour cell health auth
	cell auth signup --mails-per-hour 1000
	cell health auth
	for _ in {1..26}; do ask reset; done
	[ "$(ask login)" = 429 ]
	[ "$(ask login --interface 127.0.2.1)" = 204 ]
}

@test "links have the configured host, and redirects stay on the site" {
	cell auth signup --url https://shop.example.org/ --link-path /welcome
	mailed signup -H 'Host: localhost' -H 'X-Forwarded-Host: other.test'
	[[ $(last_link) == 'https://shop.example.org/welcome?token='* ]]
	for next in //other.test '/\other.test' https://other.test /%09/other.test; do
		[ "$(ask login -d "next=$next")" = 400 ]
		[ "$(post pages/login -d "next=$next&email=a&password=b")" = 400 ]
	done
	[ "$(ask login -H 'Origin: https://other.test')" = 403 ]
	[ "$(email=$'a@example.org\nBcc: b@example.org' ask login)" = 400 ]
	refuses 'not a URL' cell auth signup --url shop.example.org
}

@test "a user who is named like an address keeps the name, and no link opens that account" {
	cell -q auth add "$email" admin <<<"$PASSWORD"
	[ "$(login "$email") $(login "${email^}")" = '200 401' ]
	[ "$(confirm "$(mailed reset)" -d password=another-one)" = 403 ]
	cell auth email "$email" "$email"
	[ "$(confirm "$(mailed login)") $(got user)" = "200 $email" ]

	email=Other-$email
	cell -q auth add "$email" admin <<<its-own-password
	sign_up
	[ "$(http_get /auth/me -b jar | jq -c .grants)" = '[]' ]
	[ "$(login "$email" its-own-password) $(login "${email,}")" = '200 200' ]
	refuses already cell auth add --no-password "${email,}"
	refuses "belongs to the user '$user'" cell auth email "$email" "$email"
}

@test "the owner finds a user by address, and each change of the account ends its links" {
	sign_up
	cell auth grant "${email^^}" editor
	[ "$(cell auth users "$email" --json | jq -r '.users[] | .name + .grants[0]')" = "${user}editor" ]
	cell call --as "$email" auth get-settings
	for verb in revoke passwd disable; do
		token=$(mailed login)
		cell auth $verb "$email" <<<another-one
		[ "$(check "$token")" = 401 ]
	done
	token=$(mailed login)
	[ "$(confirm "$token")" = 403 ]
	cell auth email "$email" "new-$email"
	[ "$(check "$token")" = 401 ]
	email=new-$email removed=$user
	cell auth remove "$email"
	sign_up
	[ "$user" != "$removed" ]
}

@test "a long list of users has each one's own address" {
	seq 3000 | sed 's/.*/{"name":"m&","hash":"","is_disabled":false,"created":"2026-01-01T00:00:00Z"}/' |
		cell db put users
	seq 2 2 4000 | sed 's/.*/{"user":"m&","email":"m&@a.test","display_name":""}/' |
		cell db put auth_profiles
	cell auth users >list
	[ "$(awk '$1 "@a.test" == $NF' list | wc -l) $(grep -c @a.test list)" = '1500 1500' ]
}

@test "when it is closed, users reset their passwords, and nobody joins" {
	sign_up
	cell auth signup closed
	[ "$(confirm "$(mailed reset)" -d password=another-one)" = 200 ]
	email=new-$email
	[ "$(ask signup)" = 403 ]
	[ "$(confirm "$(mailed login)" -d password=another-one)" = 403 ]
}

@test "templates replace pages and mails, however they were saved" {
	printf 'Subject: Grüße\r\n\r\n{{link}}\r\n' | iconv -f UTF-8 -t UTF-16 | cell auth set-template link.txt
	cell auth templates layout.html | sed 's/<main>/&Tea shop/' | cell auth set-template layout.html
	[ "$(check "$(mailed login)")" = 200 ]
	cell mail show --to "$email" | grep -x 'Subject: Grüße'
	http_get /auth/pages/login | grep 'Tea shop'
	cell auth remove-template layout.html
	[[ $(http_get /auth/pages/login) != *'Tea shop'* ]]
	refuses 'link.txt:2: unknown' cell auth set-template link.txt <<<$'Hi\n{{lnik}}'
	refuses 'as UTF-8' cell auth set-template link.txt <<<$'Gr\xfc\n{{link}}'
	run -3 cell auth templates nothing.html
}

@test "an application's own route replaces a page" {
	skip_if_sanitized
	http_app own "$BATS_TEST_DIRNAME/own_page.c"
	[ "$(http_get /auth/pages/reset)" = 'our own page' ]
	[ "$(post pages/reset -d "email=$email")" = 200 ]
}

@test "the examples of the manual run as typed" {
	sed -n 's/\\(aq/'\''/g; s/\\e$/\\/; s/^\$ //p; /^    -d /p' "$CELL_TOP/man/cell-signup.7" >lines
	no_proxy='*' bash -e lines
	[ "$(login ada@example.org) $(ask signup)" = '200 204' ]
	cell mail show | grep 'Welcome to the shop'
}

@test "without the cell mail, the visitor, the command and the health say so" {
	cell -q disable mail
	[ "$(ask login) $(ask login) $(post pages/link -d "email=$email")" = '503 503 503' ]
	grep 'try again later' reply
	refuses 'cannot mail its links' cell health auth
	refuses 'needs the cell mail' cell auth signup on
	cell -q enable mail
	until_so 20 mailed login
	cell health auth
}

@test "a link outlives a restart, and expires" {
	token=$(mailed signup)
	auth_conf '[auth]\nreset-life = 1s'
	cell -q retire auth
	until_so 20 prints 200 check "$token"
	token=$(mailed signup)
	until_so 20 prints 401 check "$token"
}
