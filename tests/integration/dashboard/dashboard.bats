#!/usr/bin/env bats
# cell dashboard, without a browser. `make check-dashboard` tries the page.

load "$CELL_TOP/tests/lib/node"

setup() { node_start; }
teardown() {
	[ -z "${dashboard:-}" ] || kill "$dashboard" || true
	[ -z "${dashboard:-}" ] || wait "$dashboard" || true
	node_stop
}

dashboard_start() {
	env -u DISPLAY -u WAYLAND_DISPLAY XDG_RUNTIME_DIR="$dir" cell -q dashboard "$@" >"$dir/said" 3>&- &
	dashboard=$!
	until_so 30 test -s "$dir/said"
	file=$(sed 's,^file://,,' "$dir/said")
	url=$(grep -o 'http://[0-9.:]*' "$file")
	key=$(grep -o '[0-9a-f]\{64\}' "$file")
}

# view NAME VALUES [CURL-OPTION...]
view() { curl -sS --noproxy '*' -H "Cell-Key: $key" -d "$2" "${@:3}" "$url/$1"; }
code() { view "$@" -o /dev/null -w '%{http_code}'; }

greeting='{"cell": "greeter", "method": "greet", "stdin": "{\"name\": \"Ada\"}"}'

@test "only its own page with the key gets data, and nothing is changed" {
	dashboard_start
	[ "$(stat -c %a "$file")" = 600 ]
	diff <(view describe '{"cell": "greeter"}' | sed 1d) <(cell describe --json greeter)
	[ "$(code describe {} -H 'Host: localhost:9' -H 'Origin: http://localhost:9')" = 200 ]
	[ "$(code describe {} -H 'Host: localhost.example')" = 403 ]
	[ "$(code describe {} -H 'Origin: http://127.0.0.1:9')" = 403 ]
	[ "$(key='' code describe {})" = 403 ]
	[ "$(key=$(printf %064d 0) code describe {})" = 403 ]
	[ "$(code call "$greeting")" = 403 ]
	[ "$(code down {})" = 404 ]
	[ "$(code describe '[')" = 400 ]
	[ "$(view describe '{"cell": "--help"}' | jq .exit)" = 2 ]

	kill "$dashboard"
	wait "$dashboard"
	dashboard=
	[ ! -e "$file" ]
}

@test "with --write the page can call a method" {
	dashboard_start --write
	[ "$(view call "$greeting" | sed 1d | jq -r .text)" = 'Hello, Ada!' ]
}

@test "the page gets the counts of events" {
	load "$CELL_TOP/tests/integration/analytics/story"
	events_put seen 0 2
	cell analytics flush
	dashboard_start
	[ "$(view analytics {} | sed 1d | jq '.counts[0].count')" = 2 ]
}

first_offer() { view market {} | sed 1d | jq -c '.offers[0] | [.program, .price, .open]'; }

@test "the page gets the offers of the market" {
	skip_unless_built market
	load "$CELL_TOP/tests/integration/market/stall"
	stall_build "$dir/stall" 5
	cell -q run "$dir/stall/stall.cell"
	dashboard_start
	until_so 60 prints '["stall",5,true]' first_offer
}
