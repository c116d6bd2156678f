#!/usr/bin/env bats
# GraphQL on WebSockets.

load story

setup_file() { shop_start; }
teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
	name=u$BATS_TEST_NUMBER
	news=$(subscribe n 'subscription { news { text } }')
	hello=$(init "{\"token\": \"$(issue "$name")\"}")
}

shop_load() { ask "{ load { $1 } }" | jq '.data.load[]'; }
last() { talk "$@" | tail -n 1; }

# listen INIT: subscribe to the news in the background, until the socket closes
listen() {
	rm -f heard
	talk "$1" "$news" 99 >heard 3>&- &
	listener=$!
	until_so 30 grep -q '"next"' heard
}
closed_with() {
	wait "$listener"
	[ "$(tail -n 1 heard)" = "close $1" ]
}

@test "events have the fields of other resolvers, and an id can be used again" {
	talk "$hello" "$(subscribe a 'subscription { joined(n: 2) { orders { id } again: orders { id } } }')" 4 \
		"$(subscribe a '{ nothing }')" 1 "$(subscribe a 'mutation { greet { text } }')" 2 '{"type": "ping"}' 1 >got
	[ "$(jq -r .type got | xargs)" = 'connection_ack next next complete error next complete pong' ]
	jq -se '[.[1, 2].payload.data.joined.again[0].id] == ["7001", "7002"]' got
}

@test "connection_init carries a credential, and no other header" {
	token=$(issue "$name")
	for payload in "{\"Authorization\": \"Bearer $token\", \"x-tenant\": \"south\"}" \
		"{\"headers\": {\"X-API-Key\": \"$token\", \"x-tenant\": \"south\"}}"; do
		last "$(init "$payload")" "$(subscribe a 'mutation { greet { text } }')" 2 |
			grep -F "\"shop:$name|127.0.0.1||\""
	done
	[ "$(talk "$(init '{"token": "wrong"}')" 1)" = 'close 4403' ]
	last "$(init)" "$news" 2 | jq -e '.type == "error" and .payload[0].extensions.code == "UNAUTHENTICATED"'
}

@test "a client that breaks the protocol gets its code" {
	[ "$(last "$news" 9)" = 'close 4401' ]
	[ "$(last "$hello" "$hello" 9)" = 'close 4429' ]
	[ "$(last "$hello" "$news" "$news" 9)" = 'close 4409' ]
	for message in '{' '[]' '{"type": "next"}' '{"type": "complete"}' '{"type": "subscribe", "id": "a"}'; do
		[ "$(last "$hello" "$message" 9)" = 'close 4400' ]
	done
	[ "$(last 1)" = 'close 4408' ]
}

@test "a socket has 100 operations; complete ends one, and leaving ends all" {
	for i in {1..101}; do
		all+=("${news/\"n\"/\"$i\"}")
	done
	talk "$hello" "${all[@]}" 102 '{"type": "complete", "id": "1"}' @leave >got 3>&- &
	until_so 30 prints 100 grep -c '"next"' got
	until_so 30 prints 99 shop_load open
	touch leave
	wait $!
	grep -q '"id":"101".*RESOURCE_EXHAUSTED' got
	until_so 30 prints 0 shop_load open
}

@test "a revocation, an expiry and a logout end a subscription" {
	listen "$hello"
	ask "mutation { revoke(name: \"$name\") }"
	closed_with 4403

	listen "$(init "{\"token\": \"$(issue brief 5)\"}")"
	closed_with 4403

	cell -q auth add "$name" <<<'correct horse'
	http_get /auth/login -f -d "username=$name" -d 'password=correct horse' -c jar
	HEADERS="Cookie: cell_session=$(awk '/cell_session/ { print $NF }' jar)" listen "$(init)"
	http_get /auth/logout -X POST -b jar
	closed_with 4403
	until_so 30 prints 0 shop_load open
}

@test "a client that does not read makes the handler wait, and loses nothing" {
	is_stalled() {
		sent=$(shop_load sent)
		sleep 0.3
		[ "$(shop_load open) $(shop_load sent)" = "1 $sent" ]
	}
	talk "$(init)" "$(subscribe a "subscription { joined(n: 100000000) { id $(printf 'a%01000d' 0): name } }")" \
		@read 10001 3>&- | cut -c 1-70 >got 3>&- &
	until_so 30 is_stalled
	touch read
	wait $!
	[ "$sent" -lt 1000000 ]
	grep -o '"id":"[0-9]*"' got | awk -F '"' '$4 != NR { exit 1 } END { if (NR < 9990) exit 1 }'
	until_so 30 prints 0 shop_load open
}

@test "a restart of the cell or of the door tells the client to connect again" {
	# A handler may hear of its end before the door does.
	[ "$(last "$hello" "$(subscribe a 'subscription { joined(n: -1) { id } }')" 2)" = 'close 1001' ]
	listen "$hello"
	cell -q retire shop
	closed_with 1001
	listen "$hello"
	cell -q restart http
	closed_with 1001
}

@test "large results that nobody reads close their socket, and free the door's memory" {
	# The door reads nothing while its output is full. So these are short, and come at once.
	large="{$(printf '%s:users(first:1000){...F}' {a..l})} fragment F on User {$(printf 'a%0520d' 0): name}"
	message=$(subscribe n "$large")
	for i in {1..40}; do
		many+=("${message/\"n\"/\"$i\"}")
	done
	talk "$hello" "$news" 2 @send "${many[@]}" @read 999 3>&- | tail -n 1 >got 3>&- &
	until_so 30 prints 1 shop_load open
	touch send
	until_so 60 prints 0 shop_load open
	touch read
	wait $!
	[ "$(<got)" = 'close 1013' ]
	[ "$(ask "$large" | wc -c)" -gt 6000000 ]
}
