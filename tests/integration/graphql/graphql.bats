#!/usr/bin/env bats
# GraphQL over HTTP, with one cell.
# shellcheck disable=SC2016,SC2154 # GraphQL has variables, too; the helpers set $url

load story

setup_file() { shop_start; }
teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
	name=u$BATS_TEST_NUMBER
	as=(-H "Authorization: Bearer $(issue "$name")")
}

get() { http_get /graphql -G --data-urlencode "query=$1" "${@:2}"; }
status_only=(-o /dev/null -w '%{http_code}')

@test "a query answers by POST and GET, and 64 bits survive" {
	[ "$(ask '{ user(id: 7) { name } }')" = '{"data":{"user":{"name":"Ada"}}}' ]
	[ "$(get 'query A { __typename } query B($id: UInt64) { user(id: $id) { id } }' -d operationName=B \
		--data-urlencode 'variables={"id": 18446744073709551615}')" = \
		'{"data":{"user":{"id":"18446744073709551615"}}}' ]
}

@test "100 users with their orders cost two calls" {
	before=$(calls)
	ask '{ users(first: 100) { name orders { id } } }' "${as[@]}" --compressed -D head >got
	jq -e '[.data.users[].orders[].id | tonumber] == [range(7001; 7101)]' got
	[ "$(calls)" = $((before + 2)) ]
	grep -q 'content-encoding: gzip' head
}

@test "16 calls of a level run at once, and no more" {
	ask '{ users(first: 50) { crowd { n } } }' | jq -e '[.data.users[].crowd.n] | unique == [16]'
}

@test "a guarded field stays closed by every path" {
	for document in '{ user(id: 1) { orders { id } } }' '{ users(first: 2) { name: orders { id } } }' \
		'{ user(id: 1) { ...F } } fragment F on User { ... { orders { id } } }'; do
		ask "$document" "${as[@]}" | grep -q 7001
		{
			ask "$document"
			get "$document"
			ask "$document" -H 'Authorization: Bearer wrong'
			talk "$(init)" "$(subscribe a "$document")" 2 | jq '.payload // empty'
		} >got
		[ "$(codes <got | grep -c UNAUTHENTICATED)" = 4 ]
		run -1 grep 700 got
	done
	talk "$(init)" "$(subscribe a 'subscription { joined(n: 1) { orders { id } } }')" 2 |
		grep -q '"orders":null.*UNAUTHENTICATED'

	# A user without the permission gets the rest.
	ask '{ user(id: 1) { debt { n } orders { buyer { debt { n } } } } }' "${as[@]}" >got
	jq -e '.data.user == {debt: null, orders: [{buyer: {debt: null}}]}' got
	[ "$(codes <got)" = PERMISSION_DENIED ]

	# A client cannot choose the parent.
	ask '{ user(id: 1) { orders(users: [{id: 2}]) { id } } }' "${as[@]}" | jq -e 'has("data") | not'
	ask '{ orders { id } }' "${as[@]}" | jq -e 'has("data") | not'
	[ "$(http_code /cell.shop.v1.Shop/Orders --json '{}' "${as[@]}")" = 404 ]

	ask "mutation { revoke(name: \"$name\") }" | jq -e .data.revoke
	[ "$(ask '{ user(id: 1) { orders { id } } }' "${as[@]}" | codes)" = UNAUTHENTICATED ]
}

@test "a query past a limit is refused before any call" {
	nest() { echo "{ user(id: 1) { $(printf 'orders { buyer { %.0s' $(seq "$1")) id $(printf '} } %.0s' $(seq "$1")) } }"; }
	refused() { jq -e --arg word "$1" '(has("data") | not) and
		(.errors[0] | .extensions.code == "RESOURCE_EXHAUSTED" and (.message | test($word)))'; }
	before=$(calls)
	ask "$(nest 6)" "${as[@]}" | refused cost
	ask "{ user(id: 1) { id } __type(name: \"User\") { $(printf 'ofType { %.0s' {1..20}) name $(printf '} %.0s' {1..22})" |
		refused 'deep|depth'
	ask "{ $(printf 'a%d: user(id: 1) { id } ' {1..101}) }" | refused aliases
	printf '{"query": "{ user(id: 1) { id } }%140000s"}' '' | http_get /graphql --json @- | refused 'bytes|KiB'
	[ "$(calls)" = "$before" ]
}

@test "GET never mutates, and a wrong request gets its status" {
	before=$(calls)
	[ "$(get 'mutation { showKey { text } }' -o /dev/null -w '%{http_code} %header{allow}')" = '405 POST' ]
	[ "$(get 'query A { __typename } mutation B { showKey { text } }' -d operationName=B -I "${status_only[@]}")" = 405 ]
	[ "$(ask 'mutation { showKey { text } }' -H 'Content-Type: text/plain' "${status_only[@]}")" = 415 ]
	[ "$(calls)" = "$before" ]
	[ "$(http_code /graphql -X PUT)" = 405 ]
	[ "$(http_code /graphql)" = 400 ]
	[ "$(http_code /graphql --json '[]')" = 400 ]
	[ "$(ask '{ __typename }' -H 'Accept: text/html' "${status_only[@]}")" = 406 ]
	[ "$(ask '{' "${status_only[@]}")" = 200 ]
	[ "$(ask '{' -H 'Accept: application/graphql-response+json' "${status_only[@]}")" = 400 ]
	ask 'subscription { joined { id } }' | grep -q 'needs a WebSocket'
}

@test "the hash of a persisted query gets the error that makes clients send the document" {
	hash='{"persistedQuery": {"version": 1, "sha256Hash": "00"}}'
	{
		http_get /graphql -f --json "{\"extensions\": $hash}"
		http_get /graphql -G --data-urlencode "extensions=$hash" -H 'Accept: application/graphql-response+json'
		talk "$(init)" "{\"type\": \"subscribe\", \"id\": \"a\", \"payload\": {\"extensions\": $hash}}" 2 |
			jq 'select(.id == "a") | {errors: .payload}'
	} | jq -se 'map(.errors[].message) == [range(3) | "PersistedQueryNotSupported"]'
	http_get /graphql --json "{\"query\": \"{ __typename }\", \"extensions\": $hash}" | jq -e .data
}

@test "a resolver tells null from absent, also in variables" {
	seen() { http_get /graphql --json "$(jq -cn --arg query "$1" --argjson variables "${2:-null}" '$ARGS.named')" | jq -r '.data[].text'; }
	[ "$(seen 'mutation { a: amend(change: {}) { text } b: amend(change: {ship: null}) { text }
		c: amend(change: {ship: "X"}) { text } d: amend { text } }' | xargs)" = 'absent null X absent' ]
	document='mutation($ship: String) { amend(change: {ship: $ship}) { text } }'
	[ "$(seen "$document")" = absent ]
	[ "$(seen "$document" '{"ship": null}')" = null ]
	[ "$(seen 'mutation($it: PilotInput) { amend(change: $it) { text } }' '{"it": {"ship": null}}')" = null ]
}

@test "an error shows only the handler's own words, or its bad fields" {
	ask '{ user { id } broken { text } users(first: 0) { id } }' | jq '.errors | INDEX(.path[0])' >got
	jq -e '.user | .message == "there is no user 0" and .extensions.code == "NOT_FOUND"' got
	jq -e '.broken | .message == .extensions.code' got
	jq -e '.users.extensions.fields | keys == ["first"]' got
	until_so 30 grep -rq 'call_failed.*Broken.*hidden' "$CELL_RUNDIR/log"
}

@test "a list of the wrong length is logged, and fails health" {
	[ "$(ask '{ user(id: "999999") { orders { id } } }' "${as[@]}" | codes)" = INTERNAL ]
	until_so 30 grep -rq 'reply_refused.*User.orders got a list of 1' "$CELL_RUNDIR/log"
	run ! cell health http
	[[ $output == *'User.orders got a list of 1'* ]]
}

@test "a resolver gets headers, the address and its own key, but no credential" {
	[ "$(ask 'mutation { greet { text } }' "${as[@]}" -H 'X-Tenant: north' -D head | jq -r .data.greet.text)" = \
		"shop:$name|127.0.0.1|north|" ]
	grep -q '^set-cookie: seen=yes' head
	ask 'mutation { greet(tenant: "south") { text } }' "${as[@]}" | jq -e 'has("data") | not'
	ask 'mutation { a: showKey { text } b: showKey { text } }' -H 'Idempotency-Key: k' |
		jq -e '[.data[].text] == ["k/1", "k/2"]'
}

@test "a cookie counts only for our own pages" {
	cell -q auth add "$name" <<<'correct horse'
	http_get /auth/login -f -d "username=$name" -d 'password=correct horse' -c jar
	ask 'mutation { greet { text } }' -b jar -H "Origin: $url" | jq -e .data.greet.text
	[ "$(ask 'mutation { greet { text } }' -b jar -H 'Origin: https://other.test' | codes)" = PERMISSION_DENIED ]
	[ "$(HEADERS='Origin: https://other.test' talk)" = 403 ]
}

@test "the schema has the source's comments, and the routes have the guards" {
	ask '{ __type(name: "User") { description fields { description } } }' |
		jq -e '.data.__type | [.description, .fields[1].description] == ["Somebody who buys.", "As printed on parcels."]'
	run -0 cell graphql schema
	[[ $output == *'Finds one user.'*'user(id: UInt64): User'*'orders: [Order!]'* ]]
	[ "$(cell graphql schema --json | jq -r .sdl)" = "$output" ]
	cell http routes shop --json | jq -e '.routes[] | select(.path == "user.debt") | .guard == "debts:read"'
}
