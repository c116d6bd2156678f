#!/usr/bin/env bats
# Another request under a job's unique key: jobs-macros(7).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/http"

MANIFEST='[uses]\ncelldb = app macro\njobs = app\nsecurity = app'

setup_file() {
	node_start
	export dir core url
	! has_sanitizer || return 0
	http_build desk "$BATS_TEST_DIRNAME/unique.c"
	cell -q run "$dir/desk"
	url=$(cell http address)
}
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}

# order PATH ID PIECES ADDRESS: print the status
order() {
	curl -s -o reply -w '%{http_code}\n' "$url/$1" \
		--json "{\"customer\": \"ada\", \"id\": \"$2\", \"pieces\": $3, \"address\": \"$4\"}"
}

@test "same_request takes a repeated request, and refuses another one" {
	for path in strict remind; do
		[ "$(order $path a 1 here)" = 204 ]
		[ "$(order $path a 1 here)" = 204 ]
		[ "$(order $path a 1 there)" = 409 ]
		[ "$(order $path a 2 here)" = 409 ]
		grep "$path has a run 'a' with another request" reply
		[ "$(order $path b 2 here)" = 204 ]
	done
}

@test "of different requests at the same time, one wins" {
	local pids=() pieces
	for pieces in 1 2 3 4 5 6 7 8; do
		order strict race "$pieces" here >>statuses 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	[ "$(sort statuses | xargs)" = '204 409 409 409 409 409 409 409' ]
}

@test "without same_request, another request gets the first run" {
	[ "$(order lenient a 1 here)" = 204 ]
	[ "$(order lenient a 2 there)" = 204 ]
}

@test "same_request needs a key" {
	sed 's/unique = "{id}", //' "$BATS_TEST_DIRNAME/unique.c" >keyless.c
	run ! http_build keyless "$PWD/keyless.c"
	[[ $output == *'same_request needs a key'* ]]
}
