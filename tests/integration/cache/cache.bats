#!/usr/bin/env bats
# The cache on one node: cache-macros(7), cell-cache(1).
# shellcheck disable=SC2154 # the helpers set them

load stall
load "$CELL_TOP/tests/lib/follow"

setup_file() {
	! has_sanitizer || return 0
	node_start "log = log"
	export dir core
	stall_build stall
	stall_run 2
	export a="--instance=${instances[0]}" b="--instance=${instances[1]}"
}

teardown_file() {
	has_sanitizer || node_stop
	rm -rf "${built:-}"
}

setup() { skip_if_sanitized; }

@test "a result is computed once for its arguments, for all instances, until its time is over" {
	first=$(run_of "$a" plain '{"id": 1}')
	[ "$(run_of "$a" plain '{"id": 1}')" = "$first" ]
	[ "$(figure '.cells[0].hits')" = 0 ]
	[ "$(run_of "$b" plain '{"id": 1}')" = "$first" ]
	[ "$(figure '.cells[0].hits')" = 1 ]
	differs "$first" plain '{"id": 1, "name": "x"}'
	differs "$first" brief '{"id": 1}'
	until_so 10 differs "$(run_of brief '{}')" brief '{}'
	cell telemetry metrics --json | grep -q cell_cache_hits_total
	[ "$(cents_of rabbits '{"id": 90}')" = 2880067194370816120 ]
}

@test "an instance with another setting has results of its own" {
	first=$(run_of "$a" plain '{"id": 8}')
	cp "$built/stall/stall.cell" "$BATS_TEST_TMPDIR"
	printf '[sandbox]\nenv = CELL_CONFIG_TAX=25\n' >>"$built/stall/stall.cell"
	other=$(cell run --new --json stall | jq -er .instance)
	cp "$BATS_TEST_TMPDIR/stall.cell" "$built/stall"
	differs "$first" --instance="$other" plain '{"id": 8}'
	cell -q retire stall --instance="$other"
}

@test "errors and results over 1 MiB are not kept" {
	run -3 cell call stall plain '{"fails": true}'
	first=$output
	run -3 cell call stall plain '{"fails": true}'
	[ "$output" != "$first" ]
	differs "$(run_of plain '{"bytes": 1100000}')" plain '{"bytes": 1100000}'
	cell cache 2>&1 | grep -q '2 results of stall were over 1 MiB'
	[ "$(run_of "$a" plain '{"bytes": 1000000}')" = "$(run_of "$b" plain '{"bytes": 1000000}')" ]
}

@test "a stale result answers at once, and a new one follows; preload fills an entry" {
	first=$(run_of "$a" aging '{"id": 2}')
	until_so 10 differs "$first" "$a" aging '{"id": 2}'
	cell call "$a" stall aging '{"id": 3, "ms": 600}'
	# The caller has less time than the function needs.
	until_so 10 cell call "$a" --timeout 500ms stall aging '{"id": 3, "ms": 600}'

	cell call "$a" stall warm '{"id": 4}'
	hits=$(figure '.cells[0].hits')
	cell call "$b" stall plain '{"id": 4}'
	[ "$(figure '.cells[0].hits')" = $((hits + 1)) ]
}

@test "a function that calls itself with its own key does not wait" {
	[ "$(cents_of itself '{"name": "x"}')" = 100 ]
}

@test "a tag drops its entries in every instance, and no others" {
	ada=$(run_of "$a" tagged '{"name": "ada, bob"}')
	bob=$(run_of "$a" tagged '{"name": "bob"}')
	run ! cell call "$b" stall touch '{"name": "ada, bob", "fails": true}'
	differs "$ada" "$b" tagged '{"name": "ada, bob"}'
	until_so 10 differs "$ada" "$a" tagged '{"name": "ada, bob"}'
	[ "$(run_of "$a" tagged '{"name": "bob"}')" = "$bob" ]
	cell cache invalidate stall prices
	until_so 10 differs "$bob" "$a" tagged '{"name": "bob"}'

	first=$(run_of "$a" plain '{"id": 5}')
	cell cache flush stall
	until_so 10 differs "$first" "$a" plain '{"id": 5}'
	run -0 cell cache flush stal
	[[ $output == *"'stal' has no entries"* ]]
}

@test "a row drops its entries, whoever writes; a transaction skips the cache" {
	cell call stall set '{"id": 1, "cents": 10}'
	cell call stall set '{"id": 2, "cents": 20}'
	tagged=$(run_of "$a" tagged '{}')
	one=$(run_of "$a" show '{"id": 1}')
	two=$(run_of "$a" show '{"id": 2}')
	[ "$(cents_of "$b" count '{}')" = 2 ]
	[ "$(run_of "$b" show '{"id": 1}')" = "$one" ]

	[ "$(cents_of "$a" set '{"id": 1, "cents": 11}')" = 11 ]
	[ "$(cents_of "$a" show '{"id": 1}')" = 11 ]
	differs "$tagged" "$a" tagged '{}'
	until_so 10 prints 11 cents_of "$b" show '{"id": 1}'
	cell db put item id=3 cents=30
	until_so 10 prints 3 cents_of "$b" count '{}'
	[ "$(run_of "$b" show '{"id": 2}')" = "$two" ]

	all=$(run_of "$b" count '{}')
	cell cache invalidate stall item:1
	until_so 10 differs "$all" "$b" count '{}'
	[ "$(run_of "$b" show '{"id": 2}')" = "$two" ]
	cell cache invalidate stall item
	until_so 10 differs "$two" "$b" show '{"id": 2}'
}

@test "a process reads its own writes, also those of a cascade" {
	cell call stall own '{"id": 9}'
}

@test "a result from before an invalidation is not stored after it" {
	cell call stall set '{"id": 6, "cents": 1}'
	cell call "$a" stall show '{"id": 6, "ms": 700}' >/dev/null 3>&- &
	until_so 10 prints 2 computed 6
	cell db put item id=6 cents=2
	wait $!
	until_so 10 prints 2 cents_of "$a" show '{"id": 6, "ms": 700}'
	[ "$(cents_of "$b" show '{"id": 6, "ms": 700}')" = 2 ]
}

@test "entries do not survive a restore of the database" {
	cell call stall set '{"id": 7, "cents": 1}'
	cell db backup "$dir/saved"
	cell call "$a" stall set '{"id": 7, "cents": 2}'
	[ "$(cents_of "$a" show '{"id": 7}')" = 2 ]
	cell disable celldb
	rm -r "$CELL_STATEDIR"/celldb/*
	cell db restore "$dir/saved"
	cell enable celldb
	until_so 20 prints 1 cents_of "$a" show '{"id": 7}'
	until_so 20 prints 1 cents_of "$b" show '{"id": 7}'
}

@test "users have entries of their own, unless they are shared, and guards come first" {
	cell -q auth add ada <<<'correct horse'
	cell -q auth add bob <<<'correct horse'
	ada=$(run_of --as ada mine '{}')
	[ "$(cell call --as bob stall mine | jq -r .user)" = bob ]
	[ "$(cell call stall mine | jq -r '.user // ""')" = '' ]
	[ "$(run_of --as ada mine '{}')" = "$ada" ]
	[ "$(run_of --as ada ours '{}')" = "$(run_of --as bob ours '{}')" ]
	run ! cell call stall ours
	[[ $output == *UNAUTHENTICATED* ]]

	until_so 10 differs "$(run_of --as ada aging '{}')" --as ada aging '{}'
	[ "$(cell call --as ada stall aging | jq -r .user)" = ada ]
}

@test "a caller that gives up hands its computation over" {
	run ! cell call "$a" --timeout 200ms stall plain '{"id": 8, "ms": 400}'
	[ "$(run_of "$b" plain '{"id": 8, "ms": 400}')" = "$(run_of "$a" plain '{"id": 8, "ms": 400}')" ]
}

# refused WORDS ATTRIBUTES PARAMETERS: such a function does not compile
refused() {
	printf '%s\n' '#include "stall.h"' 'struct told_sink;' 'struct bare { int n; };' \
		'struct [[cell::message]] login { [[cell::secret]] const char *password; };' \
		'struct [[db::table]] part { [[db::key]] uint64_t id; };' \
		"[[$2]] int f(struct cell_call *call, ${3:-const struct ask *in, struct told *out}) { return 0; }" >f.c
	# shellcheck disable=SC2086 # a list of words
	run -1 cellc ${flags/-Werror/} -fsyntax-only f.c
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}

@test "what cannot be cached is a compile error" {
	compile_setup
	project_enter "$dir/wrong" wrong
	cp "$BATS_TEST_DIRNAME/stall.h" .
	refused "no table 'prat'" 'cache::memoize(until = "prat:{id}")'
	refused "does not fit the type of 'part.id'" 'cache::memoize(until = "part:{name}")'
	refused "has 1 column" 'cache::memoize(until = "part:{id}:{ms}")'
	refused 'an empty name' 'cache::memoize(until = "a,,b")'
	refused 'no comma' 'cache::invalidate("a, b")'
	refused 'skip db::atomic' 'db::atomic, cache::memoize'
	refused 'a stream cannot be cached' cache::memoize 'struct told_sink *out'
	refused 'is not a message' cache::memoize 'struct bare *out'
	refused 'no result' cache::memoize 'const struct ask *in'
	refused 'cannot be part of a key' cache::memoize 'const void *in, int *out'
	refused 'is secret' 'cache::memoize(until = "a/{password}")' 'const struct login *in, int *out'
}

@test "the example of cache-macros(7) runs as typed" {
	# A node of its own has no other entries.
	node_start
	cd "$dir"
	compile_by_make
	status=0
	follow cache-macros.7 EXAMPLES || status=$?
	node_stop
	return $status
}

@test "the limit holds, and a wrong one is refused" {
	run -2 cell cache limit 12
	cell cache limit 2M
	for id in {1..12}; do cell call stall plain "{\"id\": $id, \"bytes\": 200000}" >/dev/null; done
	[ "$(figure '.limit_bytes == 2097152 and .bytes <= .limit_bytes and .evictions > 0')" = true ]
}

@test "without the cell a process drops its entries, and the function runs" {
	first=$(run_of "$a" plain '{}')
	cell disable cache
	until_so 10 differs "$first" "$a" plain '{}'
	differs "$(run_of "$a" plain '{}')" "$a" plain '{}'
	cell call stall touch
	cell logs stall | grep -q 'event=not_caching'
	cell enable cache
	until_so 20 eval '! differs "$(run_of "$a" plain "{}")" "$a" plain "{}"'
}
