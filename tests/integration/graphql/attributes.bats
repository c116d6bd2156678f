#!/usr/bin/env bats
# Resolvers with the attributes of other cells, for the users of an auth::handler.
# shellcheck disable=SC2154 # the helpers set $dir and $sources

load story

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run consensus
	compile_by_make
	cd "$dir" || return
	cell -q new --app desk
	cd desk || return
	cat "$sources/desk.c" >>desk.c
	cell -q build --fix -- -s
	url=$(cell http address)
	export url
}
teardown_file() { has_sanitizer || node_stop; }
setup() { skip_if_sanitized; }

as() { ask "$2" -H "Authorization: Token $1"; }
outcomes() { cell audit list --json | jq -r '.entries[].outcome'; }

@test "the parent names the owner of a field, and the audit has its calls" {
	as ann '{ letter { opened } }' | jq -e .data.letter.opened
	[ "$(as bob '{ letter { opened } }' | codes)" = PERMISSION_DENIED ]
	[ "$(as wrong '{ letter { opened } }' | codes)" = UNAUTHENTICATED ]
	as bob '{ letter { opened(author: "desk:bob") } }' | jq -e 'has("data") | not'
	until_so 30 eval 'outcomes | grep -x ok'
}

@test "each user has a cached result, and each alias takes a permit" {
	[ "$(for user in ann bob ann; do as "$user" '{ number { n } }'; done | jq -cs 'map(.data.number.n)')" = '[1,2,1]' ]
	as ann 'mutation { a: knock b: knock }' |
		jq -e '.data == {a: true, b: null} and .errors[0].extensions.code == "RESOURCE_EXHAUSTED"'
}

@test "a subscription takes the credential, and names its bad arguments" {
	echo_as() { talk "$(init "{\"authorization\": \"Token $1\"}")" "$(subscribe a "subscription { echo(n: $2) { n } }")" 2 | tail -n 1; }
	echo_as ann 3 | jq -e '.payload.data.echo.n == 3'
	echo_as ann 10 | jq -e '.payload[0].extensions.fields | keys == ["n"]'
	echo_as wrong 3 | jq -e '.payload[0].extensions.code == "UNAUTHENTICATED"'
}
