#!/usr/bin/env bats
# How many instructions the cell http takes for a request, in user space. libcell/instructions.bats says
# why they are counted. One client asks and waits, so each request also pays for two turns of
# the loop. The routes are those of `make bench-http` and `make bench-graphql`.
#
#                          measured (gcc 12, x86-64, Debian 12)
#   a GET of JSON          14100
#   a POST of JSON         19700
#   a unary gRPC call      27000
#   a file of 4 KiB        10800
#   GraphQL, 1 user        54200
#   GraphQL, 20 users     256400
#
# Bounds are up to 30 % above, as libraries do much of the work.
# If you make one cheaper, lower its bound and its figure.
# shellcheck disable=SC2034,SC2154 # the helpers use $core, and set $url

REQUESTS=500

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/http"

# A node whose http runs under callgrind. Each `cell http address` ends a part of the count.
setup() {
	skip_unless_countable
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-counted.XXXXXX")
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
	# If we are root, http runs as another user, who may not reach the tree.
	chmod 755 "$dir"
	mkdir -m 700 "$dir/run"
	mkdir -m 777 "$dir/out"
	mkdir -p "$dir/cells" "$dir/bench/web"
	head -c 4096 /dev/zero >"$dir/bench/web/small"
	cp "$CELL_BUILD/cells/http/http" "$dir/http"
	cat >"$dir/cells/http.sh" <<-TXT
		#!/bin/sh
		CELL_WAKE=sleep exec valgrind -q --tool=callgrind --vgdb=no --dump-before=address \\
			--callgrind-out-file=$dir/out/http "$dir/http"
	TXT
	chmod +x "$dir/cells/http.sh"
	sed 's/^exec = .*/exec = http.sh\nready-timeout = 1m/' "$CELL_BUILD/cells/http/http.cell" \
		>"$dir/cells/http.cell"
	printf '[node]\nname = counted%d\ncells = %s\n' "$$" "$dir/cells:$CELL_BUILD/cells" \
		>"$dir/run/node.conf"
	cellcore --no-sandbox --rundir "$CELL_RUNDIR" --statedir "$CELL_STATEDIR" >"$dir/log" 2>&1 3>&- &
	core=$!
	until_so 30 cell ps >/dev/null 2>&1
	cell -q run http
	MANIFEST='[sandbox]\nfiles = web' http_app bench "$CELL_TOP/tests/bench/http_cell.c"
}

teardown() { node_stop; }

# takes MOST PATH BYTES H2LOAD-OPTION...: whether a request takes at most MOST instructions.
# Its reply must have so many bytes. The first of the two runs warms up.
takes() {
	local count
	for _ in 1 2; do
		rm -f "$dir"/out/http.*
		h2load -n $REQUESTS "${@:4}" "$url$2" >"$dir/load"
		cell http address >/dev/null
	done
	grep -qF "($((REQUESTS * $3))) data" "$dir/load" || { cat "$dir/load"; return 1; }
	count=$(($(sed -n 's/^totals: //p' "$dir"/out/http.*) / REQUESTS))
	echo "$2: $count instructions (at most $1)"
	# A count that small would mean that the wrong part was counted.
	[[ $count -gt 2000 && $count -le $1 ]]
}

@test "a JSON route, a gRPC call and a small file take no more instructions than they did" {
	printf '\0\0\0\0\x14\x0a\x100123456789abcdef\x10\x07' >"$dir/request"
	takes 18300 '/echo/7?text=0123456789abcdef' 35 --h1
	printf '{"text":"0123456789abcdef","number":7}' >"$dir/json"
	takes 24000 /echo 35 --h1 -d "$dir/json" -H 'content-type: application/json'
	takes 35000 /cell.bench.v1.Bench/Echo 31 -d "$dir/request" -H 'content-type: application/grpc'
	takes 14000 /small 4096 --h1
}

@test "a nested GraphQL query takes no more instructions than it did" {
	local bench=$CELL_TOP/tests/bench/graphql REQUESTS=100
	http_app shop "$bench/shop.c"
	jq -cRs '{query: ., variables: {first: 1}}' "$bench/query.graphql" >"$dir/json"
	takes 68000 /graphql 360 --h1 -d "$dir/json" -H 'content-type: application/json'
	jq -cRs '{query: ., variables: {first: 20}}' "$bench/query.graphql" >"$dir/json"
	takes 310000 /graphql 6950 --h1 -d "$dir/json" -H 'content-type: application/json'
}
