#!/usr/bin/env bats
# How many instructions the cells http and graphql take for a request, in user space.
# libcell/instructions.bats says why they are counted. One client asks and waits, so each request
# also pays for two turns of the loop.
# The routes are those of `make bench-http` and `make bench-graphql`.
#
#                          measured (gcc 12, x86-64, Debian 12)
#   a GET of JSON          14100
#   a POST of JSON         19700
#   a unary gRPC call      27000
#   a file of 4 KiB        10800
#   GraphQL, 1 user        59400, and  35600 in graphql
#   GraphQL, 20 users      66100, and 237000 in graphql
#
# Bounds are up to 30 % above, as libraries do much of the work.
# If you make one cheaper, lower its bound and its figure.
# shellcheck disable=SC2034,SC2154 # the helpers use $core, and set $url

REQUESTS=500

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/http"

# counted_add CELL OPTION...: the cell runs under callgrind. The options divide the count into parts.
counted_add() {
	cp "$CELL_BUILD/cells/$1/$1" "$dir/$1"
	cat >"$dir/cells/$1.sh" <<-TXT
		#!/bin/sh
		CELL_WAKE=sleep exec valgrind -q --tool=callgrind --vgdb=no ${*:2} \\
			--callgrind-out-file=$dir/out/$1 "$dir/$1"
	TXT
	chmod +x "$dir/cells/$1.sh"
	sed "s/^exec = .*/exec = $1.sh\nready-timeout = 1m/" "$CELL_BUILD/cells/$1/$1.cell" \
		>"$dir/cells/$1.cell"
}

setup() {
	skip_unless_countable
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-counted.XXXXXX")
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
	# If we are root, cells run as another user, who may not reach the tree.
	chmod 755 "$dir"
	mkdir -m 700 "$dir/run"
	mkdir -m 777 "$dir/out"
	mkdir -p "$dir/cells" "$dir/bench/web"
	head -c 4096 /dev/zero >"$dir/bench/web/small"
	# `cell http address` and `cell graphql schema` end a part. Loading the schema does not count.
	counted_add http --dump-before=address
	counted_add graphql --dump-before=gql_graph_new --zero-before=gql_sdl_print
	printf '[cell]\ncopy = yes\n' >"$dir/cells/graphql.facts"
	printf '[node]\nname = counted%d\ncells = %s\n' "$$" "$dir/cells:$CELL_BUILD/cells" \
		>"$dir/run/node.conf"
	cellcore --no-sandbox --rundir "$CELL_RUNDIR" --statedir "$CELL_STATEDIR" >"$dir/log" 2>&1 3>&- &
	core=$!
	until_so 30 cell ps >/dev/null 2>&1
	cell -q run http
	MANIFEST='[sandbox]\nfiles = web' http_app bench "$CELL_TOP/tests/bench/http_cell.c"
}

teardown() { node_stop; }

# load_run PATH BYTES H2LOAD-OPTION...: each reply must have so many bytes
load_run() {
	h2load -n $REQUESTS "${@:3}" "$url$1" >"$dir/load"
	grep -qF "($((REQUESTS * $2))) data" "$dir/load" || { cat "$dir/load"; return 1; }
}

# took CELL MOST: whether a request has taken at most MOST instructions in the cell's last part
took() {
	local count=$(($(sed -n 's/^totals: //p' "$dir/out/$1".*) / REQUESTS))
	echo "$1: $count instructions (at most $2)"
	# A count that small would mean that the wrong part was counted.
	[[ $count -gt 2000 && $count -le $2 ]]
}

# takes MOST PATH BYTES H2LOAD-OPTION...: the count of http. The first of the two runs warms up.
takes() {
	for _ in 1 2; do
		rm -f "$dir"/out/http.*
		load_run "${@:2}"
		cell http address >/dev/null
	done
	took http "$1"
}

# query_takes USERS BYTES MOST-IN-HTTP MOST-IN-GRAPHQL
query_takes() {
	local request=(/graphql "$2" --h1 -d "$dir/json" -H 'content-type: application/json')
	jq -cRs "{query: ., variables: {first: $1}}" "$bench/query.graphql" >"$dir/json"
	takes "$3" "${request[@]}"
	cell graphql schema >/dev/null
	rm -f "$dir"/out/graphql.*
	load_run "${request[@]}"
	cell graphql schema >/dev/null
	took graphql "$4"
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
	query_takes 1 360 68000 42000
	query_takes 20 6950 76000 275000
}
