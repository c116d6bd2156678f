#!/usr/bin/env bats
# The traces and metrics of GraphQL.

load story

teardown() { node_stop; }

spans() { cell trace --json last | jq -r '[.spans[].name | sub(".*Shop/"; "")] | join(",")'; }

@test "a request is one trace, and each resolver has its metrics" {
	skip_if_sanitized
	export CELL_TELEMETRY_HTTP=off
	shop_start 'trace-sample = 1'
	cell -q run telemetry
	ask '{ a: user(id: 1) { orders { id } } b: user(id: 2) { id } }'
	until_so 30 prints 'POST /graphql,User,User' spans
	run -0 cell telemetry metrics
	grep 'http_requests_total.*"POST /graphql".*2xx.* 1$' <<<"$output"
	grep 'http_requests_total.*"GRAPHQL Query.user".*2xx.* 2$' <<<"$output"
	grep 'http_requests_total.*"GRAPHQL user.orders".*4xx.* 1$' <<<"$output"
}
