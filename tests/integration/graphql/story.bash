# Helpers for stories of GraphQL.
# shellcheck disable=SC2154 # the helpers set $url

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/http"

sources=$CELL_TOP/tests/integration/graphql

# shop_start [LINE...]: a node with these lines in node.conf, and the cell shop
shop_start() {
	! has_sanitizer || return 0
	node_start "$@"
	export dir core
	MANIFEST='[uses]\nauth = issue' http_app shop "$sources/shop.c" \
		-Wl,-u,cell_issue_hash "$CELL_BUILD/lib/libcell-issue.a"
}

# ask DOCUMENT [CURL-OPTION...]: post it, and print the response
ask() { http_get /graphql --json "$(jq -cn --arg query "$1" '{$query}')" "${@:2}"; }

# codes: the codes of the errors in a response
codes() { jq -r '[.errors[]?.extensions.code] | unique | join(" ")'; }

# issue NAME [SECONDS]: print a token
issue() { ask "mutation { token(name: \"$1\", life: ${2:-0}) { text } }" | jq -er .data.token.text; }

# calls: how many calls the handlers of shop have had
calls() {
	cell call shop cell.ops.v1.Ops/Stats |
		jq '[.methods[] | select(.method | contains(".Shop/")) | .calls // 0 | tonumber] | add // 0'
}

talk() { /usr/bin/python3 "$sources/talk.py" "$url" "$@"; }
init() { echo "{\"type\": \"connection_init\", \"payload\": ${1:-null}}"; }
subscribe() { jq -cn --arg id "$1" --arg query "$2" '{type: "subscribe", $id, payload: {$query}}'; }
