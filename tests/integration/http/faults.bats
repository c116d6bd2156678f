#!/usr/bin/env bats
# The server's own fault is a 5xx. The log, health and the gate know of it.

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start 'resolver = nucleus' 'spawn = nucleus'
	export dir core
	MANIFEST='[uses]\ncelldb = app macro\nsecret = app\nfaults = app\ngreeter = ops' \
		http_app faults "$BATS_TEST_DIRNAME/rest/faults.c" -u cell_secret_text -lcell-secret
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { [ -z "${visitor:-}" ] || kill "$visitor"; }
teardown_file() { has_sanitizer || node_stop; }

method=/cell.faults.v1.Faults/Attempt

# answers STATUS WAY: in REST, through a second call, and in Connect
answers() {
	[ "$(http_code "/try/$2")" = "$1" ]
	[ "$(http_code "/try/$2?via=faults")" = "$1" ]
	[ "$(http_code $method --json "{\"name\": \"$2\"}")" = "$1" ]
}
is_logged() { until_so 30 grep -rq "level=warn.*call_failed.*$1" "$CELL_RUNDIR/log"; }

@test "refusals, limits and broken rules keep their statuses" {
	answers 400 refuse
	answers 429 limit
	answers 404 get
	answers 400 check
	http_get '/try/check#[1-3]'
	cell health faults
}

@test "a full disk, a missing secret and a forbidden cell are the server's fault" {
	answers 503 disk
	is_logged 'the disk is full'
	printf '\0\0\0\0\6\n\4disk' >request
	[ "$(http_get $method --data-binary @request --http2-prior-knowledge \
		-H 'Content-Type: application/grpc' -w '%header{grpc-status} %header{grpc-message}')" = '14 UNAVAILABLE' ]
	run ! cell call faults attempt '{"name": "disk"}'
	[[ $output == *RESOURCE_EXHAUSTED*'the disk is full' ]]
	answers 500 secret
	is_logged unset
	[ "$(http_code '/try/well?via=greeter')" = 500 ]
	[ "$(http_code '/try/well?via=pinger')" = 500 ]
}

@test "a query that fails is the server's fault, unless a parameter is bad" {
	answers 500 null
	is_logged 'does not fit'
	answers 500 rows
	answers 500 json
	answers 400 parameter
}

@test "health names a method that keeps failing, until it works" {
	http_get /try/well
	http_get '/try/disk#[1-2]'
	cell health faults
	http_get /try/disk
	run -8 cell health faults
	[[ $output == *'the last 3 requests to Attempt failed: the disk is full'* ]]
	http_get /try/well
	cell health faults
}

@test "the gate rolls back a version with such faults" {
	cell deploy "$dir/faults"
	curl -s --noproxy '*' --rate 100/s "$url/try/well#[1-100000]" >/dev/null 3>&- &
	visitor=$!
	printf '[sandbox]\nenv = WAY=disk\n' >>"$dir/faults/faults.cell"
	run ! cell deploy --grant --strategy canary --steps 50,100 "$dir/faults"
	[[ $output == *'calls'*fail* || $output == *fail*calls* ]]
	until_so 60 prints 204 http_code /try/well
}

@test "a table that the program can no longer use is the server's fault" {
	[ "$(http_code /try/put)" = 204 ]
	cell -q db replicate faults/note --to raft
	answers 500 get
	answers 500 put
	is_logged raft
}
