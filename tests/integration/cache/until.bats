#!/usr/bin/env bats
# The names of `until`: how they are spelled, and how a function inherits them.
# shellcheck disable=SC2016,SC2154,SC2086 # the helpers set them; lists of words

load stall

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	stall_build stall
	stall_run 2
	export a="--instance=${instances[0]}" b="--instance=${instances[1]}"
	seq 50 | jq -c '{id: ., cents: 1}' | cell db put item
}

teardown_file() {
	has_sanitizer || node_stop
	rm -rf "${built:-}"
}

setup() { skip_if_sanitized; }

# is_shared METHOD JSON: both instances have the same result
is_shared() { [ "$(run_of "$a" "$@")" = "$(run_of "$b" "$@")" ]; }

@test "a function inherits rows and tags, from misses and hits, in every instance" {
	local ask='{"id": 1, "bytes": 2}'
	cell call "$a" stall show '{"id": 1}'
	until_so 10 is_shared bill "$ask"
	for id in 1 2; do
		cell db put item id=$id cents=2
		for at in "$a" "$b"; do until_so 10 prints $((2 + id)) cents_of "$at" bill "$ask"; done
	done
	until_so 10 is_shared bill "$ask"
	first=$(run_of "$b" bill "$ask")
	cell db put item id=3 cents=2
	[ "$(run_of "$b" bill "$ask")" = "$first" ]
	cell cache invalidate stall sale
	until_so 10 differs "$first" "$b" bill "$ask"
}

@test "a result is not kept if an inherited row changes while it is computed" {
	for cents in 1 2 3; do
		[ "$(cents_of "$a" bill '{"id": 5, "bytes": 1, "fails": true}')" = $cents ]
	done
}

@test "a result with very many inherited rows is kept, and dropped" {
	local ask='{"id": 11, "bytes": 40}' sum=40
	for id in 11 50; do
		until_so 10 is_shared bill "$ask"
		cell db put item id=$id cents=2
		sum=$((sum + 1))
		until_so 10 prints $sum cents_of "$b" bill "$ask"
	done
}

@test "TABLE:* is any row" {
	until_so 10 is_shared any '{}'
	first=$(run_of any '{}')
	cell db put item id=99 cents=1
	until_so 10 differs "$first" any '{}'
}

# compile TABLE UNTIL
compile() {
	cat >f.c <<-E
		#include <cell/cell.h>
		struct [[db::table]] $1 { [[db::key]] uint64_t id; };
		[[cache::memoize(until = "$2")]] int f(struct cell_call *, int *out) { return *out = 0; }
		[[cache::invalidate("news")]] int g(struct cell_call *) { return 0; }
	E
	cellc $flags -c f.c
}

@test "after a rename or a typo, a plain word gets a warning, and TABLE:* an error" {
	compile_setup
	project_enter "$dir/words" words
	run -0 compile product 'news, #prices, product'
	[[ $output != *"no table"* ]]
	for _ in 1 2; do
		run -0 compile article 'news, #prices, product'
		[[ $output == *"warning: "*"no table 'product'; write \"#product\" for a tag"* ]]
	done
	compile article 'article:*'
	run -1 compile product 'article:*'
	[[ $output == *"error: "*"no table 'article'"* ]]
}

@test "a mistyped tag or key gets a warning, and still builds" {
	local wrong=('product/{sku}' 'product{sku}' 'basket/{sku}' 'baskets{sku}' 'baskets/{sku}/all'
		product:sku 'product:in->sku' 'product: {sku}' 'product:${sku}' 'product:a*')
	local right=('product:{sku}' product:main 'baskets/{in.sku}' baskets/7 '#basket/{sku}' sale)
	local n=0 name
	compile_setup
	project_enter "$dir/typos" typos
	cat >f.c <<-E
		#include <cell/cell.h>
		struct [[cell::message, db::table]] product { [[db::key]] const char *sku; };
		[[cache::invalidate("baskets/{id}"), cache::invalidate("#sale")]]
		int g(struct cell_call *, int id) { return id; }
	E
	for name in "${wrong[@]}" "${right[@]}"; do
		echo "[[cache::memoize(until = \"$name\")]] int f$((++n))(struct cell_call *," \
			'const struct product *in, int *out) { return *out = !in; }'
	done >>f.c
	run -0 cellc $flags -Werror -c f.c
	echo "$output"
	[ "$(sed -n 's/^f.c:\([0-9]*\):.*warning.*/\1/p' <<<"$output" | xargs)" = "$(seq 5 14 | xargs)" ]
	[[ $output == *"invalidates 'product/{sku}'; "*'"product:{KEY}" for a row'* ]]
	[[ $output == *"the key 'sku' is taken as text"* ]]
}

@test "the compiler warns of a call from which nothing can be inherited" {
	compile_setup
	project_enter "$dir/direct" direct
	cp "$BATS_TEST_DIRNAME/stall.h" .
	sed 's/return total(/return tagged(/' "$BATS_TEST_DIRNAME/stall.c" >f.c
	run -0 cellc $flags -fsyntax-only f.c
	[[ $output == *"warning: this does not inherit \`until\` from 'tagged'"* ]]
}
