#!/usr/bin/env bats
# The cell graphql runs beside the door, and may be away.
# shellcheck disable=SC2034,SC2154 # the helpers share $dir, $sources and $url

load story

setup() {
	skip_if_sanitized
	shop_start
	cd "$dir" || return
}
teardown() { node_stop; }

answers() { [ "$(ask '{ user(id: 1) { name } }')" = '{"data":{"user":{"name":"Ada"}}}' ]; }
# A call of the field crowd waits until this has run.
crowd_release() { ask '{ users(first: 16) { crowd { n } } }' | jq -e '.errors == null'; }
executed() {
	cell call graphql cell.ops.v1.Ops/Stats |
		jq '[.methods[] | select(.method | endswith("/Execute")) | .calls // 0 | tonumber] | add // 0'
}
crowd_waits() {
	cell call shop cell.ops.v1.Ops/Stats |
		jq -e '.methods[] | select(.method | endswith("/Crowd")) | .inFlight | tostring == "1"' >/dev/null
}
wakeups() { cat "/proc/$(node_pids "$1")"/task/*/status | awk '/ctxt_switches/ { n += $2 } END { print n }'; }

@test "the cell graphql executes, for the door only, and sleeps while nobody asks" {
	answers
	[ "$(executed)" -eq 1 ]
	run ! cell call graphql execute <<<'{}'
	[[ $output == *'only the front door'* ]]
	run ! cell call graphql load <<<'{}'
	[[ $output == *'only the front door'* ]]
	is_quiet() {
		local before
		before="$(wakeups graphql) $(wakeups http)"
		sleep 2.5
		[ "$(wakeups graphql) $(wakeups http)" = "$before" ]
	}
	until_so 30 is_quiet
}

@test "requests start it, and routes without resolvers do not" {
	http_build plain "$sources/stars.c" -DPLAIN
	cell -q retire graphql
	cell -q run ./plain
	[ "$(http_code /plain)" = 204 ]
	[ -z "$(node_pids graphql)" ]
	for i in {1..20}; do
		answers 3>&- &
		askers+=($!)
	done
	for pid in "${askers[@]}"; do
		wait "$pid"
	done
	cell health http
}

@test "if it dies during an operation, that fails once, and the next one works" {
	before=$(calls)
	ask '{ user(id: 1) { crowd { n } } }' -w '\n%{http_code}' >got 3>&- &
	until_so 30 crowd_waits
	node_kill graphql
	crowd_release
	wait $!
	[ "$(tail -n 1 got)" = 503 ]
	[ "$(head -n 1 got | codes)" = UNAVAILABLE ]
	# user and crowd, which are not repeated; users and 16 crowds
	[ "$(calls)" -eq $((before + 19)) ]
	until_so 30 cell health http
	grep -rq event=executor_failed "$CELL_RUNDIR/log"
}

@test "if it dies during an event, the client is told to connect again" {
	talk "$(init)" "$(subscribe a 'subscription { joined(n: 1) { crowd { n } } }')" 9 >got 3>&- &
	until_so 30 crowd_waits
	node_kill graphql
	crowd_release
	wait $!
	[ "$(tail -n 1 got)" = 'close 1001' ]
	talk "$(init)" "$(subscribe a 'subscription { joined(n: 1) { id } }')" 3 | grep -q '"id":"1"'
}

@test "if it dies between two events, the subscription loses nothing" {
	is_stalled() {
		n=$(executed)
		sleep 0.3
		[[ $n -gt 1 && $(executed) -eq $n ]]
	}
	talk "$(init)" "$(subscribe a "subscription { joined(n: 10000) { id $(printf 'a%04000d' 0): name } }")" \
		@read 10001 3>&- | cut -c 1-70 >got 3>&- &
	until_so 30 is_stalled
	[ "$n" -lt 10000 ]
	node_kill graphql
	touch read
	wait $!
	grep -o '"id":"[0-9]*"' got | awk -F '"' '$4 != NR { exit 1 } END { if (NR < 9990) exit 1 }'
}

@test "while it cannot run, health says so, and only new resolvers must wait" {
	http_build plain "$sources/stars.c" -DPLAIN
	http_build later "$sources/stars.c" -DNEW
	http_app stars "$sources/stars.c" -DOLD
	cell -q disable graphql
	[ "$(ask '{ older { stars } }' | codes)" = UNAVAILABLE ]
	run ! cell health http
	[[ $output == *'/graphql is not served'*'cell enable graphql'* ]]
	[ "$(talk "$(init)" "$(subscribe a '{ older { stars } }')" 9 | tail -n 1)" = 'close 1001' ]
	run -0 cell run ./later
	[[ $output == *'does not serve the routes of later'*'cell enable graphql'* ]]
	cell -q run ./plain
	cell -q run ./shop
	cell -q http remove stars

	cell -q enable graphql
	until_so 30 cell health http
	answers
	run -0 cell graphql schema
	[[ $output != *older* && $output != *newer* ]]
	cell -q http add later
	ask '{ newer { stars } }' | jq -e '.data.newer.stars == 2'
}

@test "a user's cell takes its name under load, gets no request, and the schema is still checked" {
	http_build graphql "$sources/stars.c" -DOLD
	http_build rival "$sources/stars.c" -DRIVAL
	answers
	{ until [[ -e stop || ! -d $dir ]]; do answers || touch failed; done; } 3>&- &
	cell -q run ./graphql
	ask '{ older { stars } }' | jq -e '.data.older.stars == 1'
	touch stop
	wait $!
	[ ! -e failed ]
	[ -n "$(node_pids graphql-shipped)" ]
	cell health
	run ! cell run ./rival
	[[ $output == *User* && $output == *shop* ]]
	cell -q forget rival

	# With both names taken, the door calls neither cell.
	cell -q retire graphql-shipped
	http_app graphql-shipped "$sources/stars.c"
	[ "$(ask '{ older { stars } }' | codes)" = UNAVAILABLE ]
	run ! cell health http
	[[ $output == *"a user's cell has that name"* ]]
	cell -q retire graphql
	cell -q forget graphql
	until_so 30 answers
}
