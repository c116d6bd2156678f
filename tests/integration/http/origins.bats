#!/usr/bin/env bats
# What the web sees of an error that comes through a run-time library.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/consensus"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	MANIFEST='[uses]\ncelldb = app macro\njobs = app\ncoord = app' \
		http_app origins "$BATS_TEST_DIRNAME/rest/origins.c"
}
setup() { skip_if_sanitized; }
teardown_file() { has_sanitizer || node_stop; }

# answers 'STATUS DETAIL' PATH
answers() { http_get "$2" | jq -r '"\(.status) \(.detail)"' | diff - <(echo "$1"); }

@test "a visitor sees a workflow's own refusal, but not a table's error" {
	for in_step in false true; do
		answers '400 out of stock' "/wait/refuse?in_step=$in_step"
		answers '404 null' "/wait/get?in_step=$in_step"
	done
	run ! cell call origins start_and_wait '{"name": "get"}'
	[[ $output == *'no note with id 4711'* ]]
}

@test "a program's mistake and a missing cluster are the server's fault, also in a workflow" {
	answers '500 null' /misuse
	answers '500 null' /hoard
	answers '500 null' /limited
	answers '500 null' /wait/lock
	answers '500 null' '/wait/lock?in_step=true'
}

@test "too many locks are the server's fault, and a rate limit is not" {
	consensus_start_alone
	until_so 30 prints 429 http_code /limited
	# The process remembers a refusal, so some of these do not reach coord.
	run -0 http_get '/limited?[1-20]' -o /dev/null -w '%{http_code} %header{retry-after}\n'
	[ "$(grep -cEx '429 (3[45][0-9][0-9]|3600)' <<<"$output")" -eq 20 ]
	answers '503 null' /hoard
}
