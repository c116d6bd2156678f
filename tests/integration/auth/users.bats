#!/usr/bin/env bats
# The cell auth's own users: `cell auth`, and the routes below /auth.

load club

PASSWORD='correct horse'

setup_file() {
	node_start 'log = log'
	export dir core
	cell -q http add auth
	url=$(cell http address)
	export url
}
teardown_file() { node_stop; }

# Each test has a user of its own.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	user=u$BATS_TEST_NUMBER
	cell -q auth add "$user" editor <<<"$PASSWORD"
}

# login [PASSWORD [CURL-OPTION...]]: print the status. Sets the files `reply`, `headers` and `jar`.
login() { post login -d "username=$user" --data-urlencode "password=${1:-$PASSWORD}" -c jar "${@:2}"; }
post() { http_get "/auth/$1" -X POST -o reply -D headers -w '%{http_code}' "${@:2}"; }
got() { jq -er ".$1" reply; }
header() { tr -d '\r' <headers | sed -n "s/^$1: //Ip"; }
me() { http_code /auth/me -H "Authorization: Bearer $1"; }
grants() { http_get /auth/me -H "X-API-Key: $1" | jq -r '.grants | join(" ")'; }
count() { cell auth "$1" "$user" --json | jq ".$1 | length"; }
# holds TICKET: it has not been revoked
holds() { refuses 'no successor yet' renew "$1"; }

@test "a login gives a cookie and tokens, and each names the user" {
	[ "$(login)" = 200 ]
	[[ $(header set-cookie) == cell_session=*'; Max-Age=2592000; Path=/; HttpOnly; SameSite=Lax' ]]
	[ "$(header cache-control)" = no-store ]
	[ "$(jq -c '[.token_type, .expires_in, keys]' reply)" = \
		'["Bearer",900,["access_token","expires_in","refresh_token","token_type"]]' ]
	[ "$(http_get /auth/me -b jar | jq -c .)" = "{\"grants\":[\"editor\"],\"user\":\"$user\"}" ]
	[ "$(claim "$(trade "$(got access_token)")" user)" = "$user" ]
	[ "$(me "$(got refresh_token)")" = 401 ]
	[ "$(http_code /auth/me -b "cell_session=$(got refresh_token | sed s/refresh/cookie/)")" = 401 ]
	[ "$(cell auth sessions "$user" --json | jq -r '.sessions[].label')" = 127.0.0.1 ]
	run -1 grep -rqaF -e "$PASSWORD" -e "$(got refresh_token | cut -c14-45)" "$dir" --devices=skip
}

@test "/auth/me without a good credential is 401 with a challenge" {
	[ "$(http_code /auth/me -D headers)" = 401 ]
	[[ $(header www-authenticate) == Bearer* ]]
	[ "$(me nonsense)" = 401 ]
	[ "$(post logout -H 'Authorization: Bearer not.a.token')" = 401 ]
	[ "$(got detail)" = 'the credential is wrong, expired or revoked' ]
	[ "$(post logout -H "X-API-Key: $(cell -q auth key "$user")")" = 401 ]
	[[ $(got detail) == *'of a login' ]]
	[ "$(http_code /auth/me -u "$user:$PASSWORD")" = 401 ]
}

@test "the bodies of OAuth work as forms and as JSON, and set no cookie" {
	[ "$(login "$PASSWORD" -d grant_type=password -d client_id=app -d scope=all)" = 200 ]
	[ -z "$(header set-cookie)" ]
	[ "$(post token -d grant_type=refresh_token -d "refresh_token=$(got refresh_token)")" = 200 ]
	[ "$(post refresh --json "$(jq -c '{grant_type: "refresh_token", refresh_token}' reply)")" = 200 ]
	[ "$(me "$(got access_token)")" = 200 ]
	[ "$(post token -d grant_type=client_credentials)" = 400 ]
	[ "$(post login --json '{}')" = 400 ]
}

@test "a refresh token used twice is refused, and after the grace it ends its session" {
	local first access ticket
	auth_conf '[auth]\nrefresh-grace = 200ms'
	cell -q retire auth
	login
	rm "$CELL_STATEDIR/auth/auth.conf"
	first=$(got refresh_token)
	[ "$(post refresh -d "refresh_token=$first")" = 200 ]
	cp reply second
	access=$(got access_token)
	ticket=$(trade "$access")
	ends() { [ "$(post refresh -d "refresh_token=$first")" = 401 ] && got detail | grep 'has ended'; }
	until_so 10 ends
	[ "$(post refresh --json @second)" = 401 ]
	[ "$(me "$access")" = 401 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
	refuses ended renew "$ticket"
	cell -q retire auth
}

@test "of refreshes at the same moment, one wins, and the session goes on" {
	login
	cp reply first
	http_get '/auth/refresh#[1-8]' -Z --parallel-immediate --no-progress-meter --json @first \
		-o 'tab#1' -w '%{http_code}\n' >codes
	[ "$(sort codes | uniq -c | xargs)" = '1 200 7 401' ]
	[ "$(post refresh --json "@$(grep -l access_token tab?)")" = 200 ]
	[ "$(post refresh --json @first)" = 401 ]
	[ "$(http_code /auth/me -b jar)" = 200 ]
	[ "$(count sessions)" = 1 ]
}

@test "a logout ends one session, by cookie, access token or refresh token" {
	local other access ticket
	login
	other=$(got access_token)
	ticket=$(trade "$other")
	login
	access=$(got access_token)
	[ "$(post logout -b jar)" = 204 ]
	[[ $(header set-cookie) == 'cell_session=; Max-Age=0;'* ]]
	[ "$(me "$access")" = 401 ]
	login
	[ "$(post logout -H "Authorization: Bearer $(got access_token)")" = 204 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
	login
	cp reply tokens
	[ "$(post logout --json @tokens)" = 204 ]
	[ "$(post logout --json @tokens)" = 204 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
	[ "$(post logout)" = 401 ]
	[ "$(me "$other")" = 200 ]
	holds "$ticket"
}

@test "unknown users, disabled users and wrong passwords look alike, and are slowed alike" {
	local name
	cell -q auth add "off$user" <<<'wrong guess'
	cell -q auth disable "off$user"
	for name in "$user" "off$user" "no$user"; do
		for _ in 1 2 3 4 5; do
			[ "$(user=$name login 'wrong guess')" = 401 ]
			cat reply >>"seen.$name"
		done
		[ "$(user=$name login)" = 429 ]
		(($(header retry-after) >= 1 && $(header retry-after) <= 30))
		cmp "seen.$user" "seen.$name"
	done
}

@test "a new password ends a lockout" {
	http_get '/auth/login#[1-5]' -d "username=$user" -d password=wrong
	[ "$(login)" = 429 ]
	[ "$(post reset -d "token=$(cell -q auth reset "$user")" -d new_password=battery-staple)" = 204 ]
	[ "$(login battery-staple)" = 200 ]
}

@test "guesses at the same moment get five verdicts, and right passwords all pass" {
	together() {
		http_get '/auth/login#[1-12]' -Z --parallel-immediate --no-progress-meter -o /dev/null \
			-d "username=$user" -d "password=$1" -w '%{http_code}\n' | sort | uniq -c | xargs
	}
	[ "$(together "$PASSWORD")" = '12 200' ]
	[ "$(together wrong)" = '5 401 7 429' ]
}

@test "a name and a password are the same in composed and decomposed Unicode" {
	printf 'caf\xc3\xa9 au lait\r\n' | cell -q auth add $'zoe\xcc\x88'
	[ "$(user=zo%C3%AB login $'cafe\xcc\x81 au lait')" = 200 ]
	refuses already cell auth add $'zo\xc3\xab' --no-password
}

@test "a new password ends the other sessions, and needs the present one" {
	local other
	login
	other=$(got access_token)
	login
	[ "$(post password -b jar -d password=wrong -d new_password=battery-staple)" = 403 ]
	[ "$(post password -b jar -d "password=$PASSWORD" -d new_password=short)" = 400 ]
	[[ $(got detail) == *'at least 8 characters' ]]
	[ "$(post password -d "password=$PASSWORD" -d new_password=battery-staple)" = 401 ]
	[ "$(me "$other")" = 200 ]
	[ "$(post password -b jar -d "password=$PASSWORD" -d new_password=battery-staple)" = 204 ]
	[ "$(http_code /auth/me -b jar)" = 200 ]
	[ "$(me "$other")" = 401 ]
	[ "$(login)" = 401 ]
	[ "$(login battery-staple)" = 200 ]
	[[ $(cell auth passwd "$user" <<<"$PASSWORD" 2>&1) == *'; sessions ended: 2' ]]
	[ "$(http_code /auth/me -b jar)" = 401 ]
}

@test "the newest reset token sets a password once" {
	local old token
	login
	old=$(cell -q auth reset "$user")
	token=$(cell -q auth reset "$user")
	[ "$(me "$token")" = 401 ]
	[ "$(post reset -d "token=$old" -d new_password=battery-staple)" = 401 ]
	[ "$(post reset -d "token=$token" -d new_password=short)" = 400 ]
	[[ $(got detail) == *'at least 8 characters' ]]
	[ "$(post reset -d "token=$token" -d new_password=battery-staple)" = 204 ]
	[ "$(post reset -d "token=$token" -d new_password=another-one)" = 401 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
	[ "$(login battery-staple)" = 200 ]
}

@test "a key has its user's grants or some of them, while the user has them" {
	local all some
	cell -q auth role "r$user" posts:read posts:write
	cell -q auth grant "$user" "r$user"
	all=$(cell -q auth key "$user")
	some=$(cell -q auth key "$user" posts:read --label ci)
	[ "$(grants "$all")" = "editor posts:read posts:write r$user" ]
	[ "$(grants "$some")" = posts:read ]
	refuses "lacks 'admin'" cell auth key "$user" admin
	cell -q auth remove-role "r$user"
	[ "$(grants "$all")" = "editor r$user" ]
	[ "$(http_get /auth/me -H "X-API-Key: $some" | jq -c .grants)" = '[]' ]
	cell -q auth revoke "$(cell auth keys "$user" --json | jq -r '.keys[] | select(.label == "ci").id')"
	[ "$(me "$some")" = 401 ]
	[ "$(me "$all")" = 200 ]
}

@test "the advice for a key with a program's permission gives no lasting right" {
	local key
	cell -q auth grant "$user" "r$user"
	refuses 'cell auth role ROLE notes:read' cell auth key "$user" notes:read
	cell -q auth role "r$user" notes:read
	key=$(cell -q auth key "$user" notes:read)
	[ "$(grants "$key")" = notes:read ]
	cell -q auth withdraw "$user" "r$user"
	[ "$(http_get /auth/me -H "X-API-Key: $key" | jq -c .grants)" = '[]' ]
}

@test "a key that expires is refused, and leaves the list" {
	local key
	run -2 cell auth key "$user" --expires 0
	key=$(cell -q auth key "$user" --expires 1h)
	[ "$(me "$key")" = 200 ]
	key=$(cell -q auth key "$user" --expires 1ms)
	until_so 10 prints 401 me "$key"
	[ "$(count keys)" = 1 ]
}

@test "a change of grants revokes tickets, unless it changes nothing" {
	local key ticket
	cell -q auth role "r$user" a b
	key=$(cell -q auth key "$user")
	ticket=$(trade "$key")
	[ "$(cell auth grant "$user" editor --json | jq .changed)" = false ]
	cell -q auth withdraw "$user" admin
	cell -q auth enable "$user"
	cell -q auth role "r$user" b a b
	holds "$ticket"
	cell -q auth withdraw "$user" editor
	refuses ended renew "$ticket"
	ticket=$(trade "$key")
	cell -q auth role "r$user" a
	refuses ended renew "$ticket"
}

@test "disable, revoke and remove end what they say" {
	local key ticket
	login
	key=$(cell -q auth key "$user")
	ticket=$(trade "$key")
	cell -q auth disable "$user"
	refuses ended renew "$ticket"
	[ "$(me "$key")" = 401 ]
	cell -q auth enable "$user"
	[ "$(me "$key")" = 200 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
	login
	[ "$(cell auth revoke "$user" --json | jq .ended)" = 2 ]
	[ "$(me "$key")" = 401 ]
	key=$(cell -q auth key "$user")
	cell -q auth remove "$user"
	run -3 cell auth users "$user"
	cell -q auth add "$user" --no-password
	[ "$(me "$key")" = 401 ]
	[ "$(login)" = 401 ]
}

@test "the log has each change and each lockout, but no unknown name" {
	events() { cell logs auth | sed -n "s/.*event=\([a-z_]*\) name=\"r\?$user\"/\1/p" | xargs; }
	http_get '/auth/login#[1-5]' -d "username=typo$user" -d password=wrong
	http_get '/auth/login#[1-6]' -d "username=$user" -d password=wrong
	cell -q auth grant "$user" editor
	cell -q auth grant "$user" b a
	cell -q auth role "r$user" c
	cell -q auth key "$user" a
	cell -q auth passwd "$user" <<<"$PASSWORD"
	cell -q auth disable "$user"
	cell -q auth remove "$user"
	until_so 10 prints "user_added grants=editor guesses_slowed from=127.0.0.1 user_granted grants=a,b \
role_set grants=c key_added grants=a password_set user_disabled user_removed" events
	[[ $(cell logs auth) != *typo* ]]
}

@test "the command refuses bad names, grants and passwords" {
	refuses 'has a comma' cell auth grant "$user" admin,editor
	refuses 'has a comma' cell auth role admin a,b
	refuses "may not have ':'" cell auth add shop:ada --no-password
	refuses 'at least 8' cell auth passwd "$user" <<<short
	refuses 'one line' cell auth passwd "$user" <<<$'first line\nsecond'
	refuses 'no password' cell auth passwd "$user" </dev/null
	# shellcheck disable=SC2046 # many words
	refuses 'limit 96' cell auth grant "$user" $(seq 96)
	run -3 cell auth revoke nobody
	[[ $(cell auth) == *"$user "*active*editor* ]]
}

@test "a terminal is asked twice, and shows no password" {
	python3 - "$user" <<'PY'
import os, pty, sys
pid, terminal = pty.fork()
if not pid:
    os.execvp("cell", ["cell", "auth", "passwd", sys.argv[1]])
seen = b""
for prompt in b"New password", b"again: ", b"has a new password":
    while prompt not in seen:
        seen += os.read(terminal, 100)
    if b"has" not in prompt:
        os.write(terminal, b"typed unseen\n")
assert os.waitpid(pid, 0)[1] == 0 and b"unseen" not in seen, seen
PY
	[ "$(login 'typed unseen')" = 200 ]
}

@test "the examples of the manual run as typed" {
	sed -n 's/\\(aq/'\''/g; s/\\e$/\\/; s/^\$ //p; /^    -d /p' "$CELL_TOP"/man/cell-{users.7,auth.1} >lines
	no_proxy='*' bash -e lines >out
	grep -qF "$(grep '^{"user"' "$CELL_TOP/man/cell-users.7")" out
	grep -q ' grace  *ci .*articles:read$' out
	[ "$(http_code /auth/me -b jar)" = 401 ]
}

@test "a page of another site cannot log anybody in or out" {
	[ "$(login "$PASSWORD" -H 'Origin: https://other.example')" = 403 ]
	login
	[ "$(post logout -b jar -H 'Origin: https://other.example')" = 403 ]
	[ "$(http_code /auth/me -b jar)" = 200 ]
}
