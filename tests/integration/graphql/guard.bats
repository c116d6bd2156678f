#!/usr/bin/env bats
# The door limits a faulty cell graphql. tests/lib/graphql_rogue.c is such a cell.
# shellcheck disable=SC2034,SC2154 # the helpers share $dir, $sources and $url

load story

# rogue_start [ARGUMENT]: it takes the place of the shipped cell
rogue_start() {
	cp -f "$CELL_BUILD/tests/bin/graphql_rogue" "$cells/rogue"
	printf '[cell]\nexec = rogue %s\n[sandbox]\nstate = no\n' "${1:-}" >"$cells/graphql.cell"
	printf '[cell]\ncopy = yes\n' >"$cells/graphql.facts"
	cell -q retire graphql
	kill -HUP "$core"
	until_so 30 prints "$cells/graphql.cell" manifest
	cell -q run graphql
}
manifest() { cell ps -a --json graphql | jq -r '[.. | .manifest? // empty][0]'; }

setup_file() {
	! has_sanitizer || return 0
	cells=$(realpath "$(mktemp -d "${TMPDIR:-/tmp}/cell-rogue.XXXXXX")")
	chmod 755 "$cells"
	shop_start "cells = $cells:$CELL_BUILD/cells"
	token=$(issue ada)
	export cells token
	rogue_start
}
teardown_file() {
	! has_sanitizer || return 0
	node_stop
	rm -r "$cells"
}

setup() {
	skip_if_sanitized
	before=$(calls)
}

# is_refused REASON RESPONSE: no handler has run, and health has the reason
is_refused() {
	[ "$(codes <<<"$2")" = UNAVAILABLE ]
	[ "$(calls)" -eq "$before" ]
	until_so 10 health_says "the cell graphql is faulty: it $1"
}
health_says() { cell health http 2>&1 | grep -qF "$1"; }

@test "a call has the identity of its own request, and of no other" {
	ask 'call greet' -H "Authorization: Bearer $token" | jq -e '.reply | contains("shop.ada")'
	ask 'call greet' | jq -e '.status == 16'
	ask 'call debt' -H "Authorization: Bearer $token" | jq -e '.status == 7'
}

@test "it reaches no method but the resolvers" {
	is_refused 'asked for a resolver that does not exist' "$(ask 'call 99')"
	ask direct | jq -e '.status == 7'
}

@test "a GET runs no mutation, and only a socket subscribes" {
	is_refused 'asked for Mutation.showKey, which' "$(http_get '/graphql?query=call+showKey')"
	is_refused 'asked for Subscription.joined, which' "$(ask 'call joined')"
	is_refused 'asked for Subscription.news, which' "$(ask 'subscribe news')"
	[ "$(talk "$(init)" "$(subscribe a 'subscribe showKey')" 9 | tail -n 1)" = 'close 1001' ]
	[ "$(calls)" -eq "$before" ]
}

@test "it cannot set a header or the address, nor hide the door's" {
	# The address "x"; the tenant "x"; an unknown field that lacks its 11 bytes.
	for request in 0a0178 120178 220b; do
		is_refused 'asked for Mutation.greet with a member' \
			"$(ask "call greet $request" -H "Authorization: Bearer $token")"
	done
}

@test "it gets no call after the result, and no more than the limit" {
	ask 'late showKey' | jq -e '.status == 0'
	[ "$(calls)" -eq "$before" ]
	[ "$(ask 'often load' | codes)" = UNAVAILABLE ]
	[ "$(calls)" -eq $((before + 1000)) ]
}

@test "a mutation is not repeated if the cell dies, and its socket stays open" {
	[ "$(ask 'die showKey' | codes)" = UNAVAILABLE ]
	[ "$(calls)" -eq $((before + 1)) ]
	run -0 talk "$(init)" "$(subscribe a 'die showKey')" 2 '{"type": "ping"}' 1
	jq -se '.[1].payload[0].extensions.code == "UNAVAILABLE" and .[2].type == "pong"' <<<"$output"
	[ "$(calls)" -eq $((before + 2)) ]
}

@test "beside a process of an older release, the cell runs under its second name" {
	rogue_start old
	ask '{ user(id: 1) { name } }' | jq -e '.data.user.name == "Ada"'
	[ -n "$(node_pids graphql-shipped)" ]
}
