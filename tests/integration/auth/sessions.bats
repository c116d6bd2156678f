#!/usr/bin/env bats
# Sessions of the cell auth under other settings, on PostgreSQL, and in a mesh.

load club
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/replicas"

setup_file() { club_build; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	[ -z "${PG_BIN:-}" ] || postgres_stop
	if [[ $BATS_TEST_DESCRIPTION == *cluster* ]]; then mesh_stop; else node_stop; fi
}

ada_add() { cell -q auth add ada admin <<<'correct horse'; }
door() { cell -q http add auth >/dev/null && cell http address; }
login() { http_get "/auth/login${1:-}" -f -d username=ada -d 'password=correct horse' "${@:2}"; }
me() { http_code /auth/me -H "Authorization: Bearer $(jq -r .access_token "$1")"; }

# rotation_holds URL URL: of eight refreshes at both doors at once, one wins, and the session goes on
rotation_holds() {
	url=$1 login >tokens
	[ "$(url=$2 me tokens)" = 200 ]
	url=$1 http_get '/auth/refresh#[1-4]' "$2/auth/refresh#[1-4]" -Z --parallel-immediate \
		--no-progress-meter --json @tokens -o /dev/null -o /dev/null -w '%{http_code}\n' >codes
	[ "$(sort codes | uniq -c | xargs)" = '1 200 7 401' ]
	[ "$(url=$1 me tokens)" = 200 ]
	url=$2 http_get /auth/logout -f --json @tokens
	[ "$(url=$1 me tokens)" = 401 ]
}

@test "without a grace, the second use of a refresh token ends its session" {
	node_start
	auth_conf '[auth]\nrefresh-grace = 0s'
	ada_add
	url=$(door)
	login >tokens
	[ "$(http_code /auth/refresh --json @tokens)" = 200 ]
	[ "$(http_code /auth/refresh --json @tokens)" = 401 ]
	[ "$(me tokens)" = 401 ]
}

@test "a session, its cookie and its tokens end after session-life" {
	node_start
	auth_conf '[auth]\nsession-life = 4s\nreset-life = 1s'
	ada_add
	url=$(door)
	reset=$(cell -q auth reset ada)
	login '' -D head >tokens
	grep -q 'Max-Age=4;' head
	(($(jq .expires_in tokens) <= 4))
	until_so 30 prints 401 http_code /auth/me -b "$(grep -o 'cell_session=[^;]*' head)"
	[ "$(http_code /auth/refresh --json @tokens)" = 401 ]
	[ "$(http_code /auth/reset -d "token=$reset" -d new_password=battery-staple)" = 401 ]
	[ "$(cell auth sessions --json | jq -c .sessions)" = '[]' ]
}

@test "behind a listed proxy, the cookie is Secure and each client has its own guesses" {
	node_start
	mkdir -p "$CELL_STATEDIR/http"
	printf '[http]\nproxies = 127.0.0.1\n' >"$CELL_STATEDIR/http/http.conf"
	ada_add
	url=$(door)
	http_get '/auth/login#[1-5]' -d username=ada -d password=wrong -H 'X-Forwarded-For: 192.0.2.1'
	refuses 429 login '' -H 'X-Forwarded-For: 192.0.2.1'
	login '' -D head -H 'X-Forwarded-For: 192.0.2.2' -H 'X-Forwarded-Proto: https'
	grep -q 'SameSite=Lax; Secure' head
}

@test "a login beyond 256 ends the oldest" {
	node_start
	ada_add
	# A login costs what the stored hash says. This is the same password at the lowest cost.
	# shellcheck disable=SC2016 # no variables
	cell db -q put users name=ada \
		'hash=$argon2id$v=19$m=8,t=1,p=1$3RSEHOFTv/AKaKHnHIUP6Q$YGg6nDKfLsXnx0XpmsL2U1emBIBCsNYyVExH8AGUyzk'
	url=$(door)
	login >first
	login >second
	login '#[1-255]' -Z --no-progress-meter >/dev/null
	[ "$(cell auth sessions ada --json | jq '.sessions | length')" = 256 ]
	[ "$(me first)" = 401 ]
	[ "$(me second)" = 200 ]
}

@test "an application's guesses are slowed, and the owner can revoke its users" {
	node_start
	club_run
	for _ in {1..10}; do
		refuses 'wrong user' cell call club verify '{"name": "ada", "password": "x"}'
	done
	refuses 'too many wrong' cell call club verify '{"name": "ada", "password": "x"}'
	refuses 'wrong user' cell call club verify '{"name": "bob", "password": "x"}'
	token=$(token_of 7)
	cell -q auth revoke club:7
	refuses 'was revoked' trade "$token"
}

@test "users and sessions work on PostgreSQL" {
	postgres_skip
	node_start
	postgres_start
	auth_conf '[auth]\ntables = postgres'
	ada_add
	refuses already ada_add
	url=$(door)
	rotation_holds "$url" "$url"
	key=$(cell -q auth key ada admin)
	[ "$(claim "$(trade "$key")" grants)" = admin ]
	[ "$(cell auth remove ada --json | jq .ended)" = 1 ]
	[ "$(sql 'SELECT count(*) FROM sessions WHERE kind <> 8')" = 0 ]
}

@test "in a cluster a session holds at every door, and only its own owner manages a node" {
	replicas_start 3 3
	mesh_on 1 ada_add
	url=$(mesh_on 3 door)
	rotation_holds "$(mesh_on 2 door)" "$url"
	login >tokens
	ticket=$(mesh_on 3 trade "$(jq -r .access_token tokens)")
	# shellcheck disable=SC2154 # of mesh.bash
	refuses 'only for the owner' mesh_on 1 cell call "auth@${name[2]}" add-key '{"user": "ada"}'
	refuses 'only for the cell http' mesh_on 1 cell call "auth@${name[2]}" login '{}'
	mesh_on 1 cell -q auth disable ada
	until_so 10 refuses 'has ended' mesh_on 3 renew "$ticket"
	[ "$(me tokens)" = 401 ]
}
