#!/usr/bin/env bats
# The cell auth on one node: passwords and tokens for an application, and tickets.

load club
load "$CELL_TOP/tests/lib/postgres"

setup_file() { club_build; }
setup() {
	skip_if_sanitized
	node_start
	club_run
}
teardown() {
	[ -z "${PG_BIN:-}" ] || postgres_stop
	node_stop
}

verify() { cell call club verify "{\"name\": \"$1\", \"password\": \"$2\", \"hash\": \"$3\"}"; }

@test "a hash fits only its password, and an unknown user looks like a wrong password" {
	hash=$(cell call club hash '{"password": "open sesame"}' | jq -r .text)
	[[ $hash == '$argon2id$v=19$m=19456,t=2,p=1$'* ]]
	verify ada 'open sesame' "$hash"
	run ! verify ada 'open barley' "$hash"
	wrong="$status $output"
	run ! verify bob 'open sesame' ''
	[ "$status $output" = "$wrong" ]
	refuses 'at most m=65536' verify ada 'open sesame' "${hash/m=19456/m=4000000}"
	refuses 'not Argon2id' verify ada 'open sesame' 'open sesame'
	refuses '1 to 1024 bytes' cell call club hash '{}'
}

@test "a token outlives its instance, and a ticket does not" {
	token=$(token_of 7)
	ticket=$(trade "$token")
	[ "$(claim "$ticket" user)" = club:7 ]
	refuses 'signature' trade "${token%.*}.$(token_of 8 | cut -d. -f3)"
	node_kill auth
	until_so 30 trade "$token"
	refuses 'has restarted' cell call auth watch "{\"key\": $(claim "$ticket" key)}"
	refuses 'has ended' renew "$ticket"
	# The front door has no guarded route, so auth does not start it.
	[ -z "$(node_pids http)" ]
}

@test "a revocation ends the tokens and tickets of one user, and watchers hear it" {
	old=$(token_of 7) other=$(token_of 8)
	ticket=$(trade "$old")
	cell call auth watch "{\"key\": $(claim "$ticket" key)}" >"$dir/news" 2>/dev/null 3>&- &
	until_so 30 grep -q publicKey "$dir/news"
	trade "$other"
	ban 7
	new=$(token_of 7)
	until_so 30 grep -q revoked "$dir/news"
	kill $!
	[ "$(jq -r '.revoked[]?' "$dir/news")" = "$(claim "$ticket" serial)" ]
	refuses 'was revoked' trade "$old"
	trade "$other"
	trade "$new"
	ban 7
	refuses 'was revoked' trade "$new"
}

@test "only a new trade of the same user renews a ticket" {
	token=$(token_of 7)
	first=$(trade "$token")
	trade "$(token_of 8)" "$first"
	refuses 'no successor' renew "$first"
	second=$(trade "$token" "$first")
	[ "$(renew "$first" | jq -r .signed)" = "$second" ]
	refuses 'has ended' renew "$(base64 -d <<<"$first" | sed 's/club:7/club:8/' | base64 -w0)"
}

@test "an application gives only the grants that auth.conf allows, and tokens expire" {
	auth_conf '[issue]\nclub = editor\nshop = admin'
	[ "$(claim "$(trade "$(token_of 7 '"grant": "editor"')")" grants)" = editor ]
	refuses 'add "club = admin" under [issue]' token_of 7 '"grant": "admin"'
	refuses 'at most 30 days' token_of 7 '"life": 2592001'
	refuses 'control characters' token_of 'a\nb'
	refuses 'only a cell' cell call auth Issuer.Issue '{"subject": "7"}'
	token=$(token_of 7 '"life": 1')
	until_so 30 refuses expired trade "$token"
}

@test "a token loses a grant that its application may no longer give" {
	auth_conf '[issue]\nclub = editor reader'
	editor=$(token_of 7 '"grant": "editor"') reader=$(token_of 8 '"grant": "reader"')
	auth_conf '[issue]\nclub = reader\nshop = editor'
	cell retire auth
	until_so 30 refuses 'may not give' token_of 7 '"grant": "editor"'
	ticket=$(trade "$editor")
	[ "$(claim "$ticket" user)" = club:7 ]
	[ -z "$(claim "$ticket" grants)" ]
	[ "$(claim "$(trade "$reader")" grants)" = reader ]
	grep -r 'grant_withheld.*club.*editor' "$CELL_RUNDIR/log"
}

@test "deleting a key's row ends its tokens, and the instance takes a new key" {
	token=$(token_of 7)
	key=$(cell call auth Keys.List | jq -r .json | base64 -d | jq -r '.keys[].kid')
	cell -q db delete signing_keys -- "$key"
	refuses 'key is unknown' trade "$token"
	trade "$(token_of 7)"
	refuses 'key is unknown' trade "$token"
}

@test "a mistake in auth.conf stops the start, with its line" {
	auth_conf '[auth]\ntoken-live = 1h'
	refuses "auth.conf:2:1: unknown key 'token-live'" cell run auth
}

@test "the tables can be on PostgreSQL, and the health says when it is away" {
	postgres_skip
	postgres_start
	auth_conf '[auth]\ntables = postgres'
	token=$(token_of 7)
	trade "$token"
	ban 7
	refuses 'was revoked' trade "$token"
	[ "$(sql 'SELECT "user" FROM revoked')" = club:7 ]
	token=$(token_of 7)
	pg_kill QUIT
	run ! trade "$token"
	until_so 30 refuses 'its tables' cell health auth
	pg_server
	until_so 30 cell health auth
	trade "$token"
}
