#!/usr/bin/env bats
# market::buy, with a cheap seller and a dear one.
# shellcheck disable=SC2154 # compile.bash sets them

load buyers
load "$CELL_TOP/tests/lib/follow"

setup() {
	mesh_apart=unrecorded buyers_start 3
	sellers 3 2
	sellers 5 3
	until_so 60 prints 2 count_sellers math
}
teardown() { mesh_stop; }

is_spent() { mesh_on "$1" cell health market --json | grep "cell market refill $2"; }

@test "the cheapest seller gets the calls until it fails, and a budget outlives the cell" {
	buyer once 'budget = 20, latency = "10s", timeout = "5s", capability = "exact"'
	mesh_on 1 once/squares 1 3
	[ "$(behave 2) $(behave 3)" = "3 0" ]
	run ! mesh_on 1 once/squares -1 1
	[[ $output == *"input 0: no negative numbers"* ]]
	[ "$(behave 3) $(bought)" = "0 9" ]

	behave 2 silent
	mesh_on 1 once/squares 1 1
	mesh_on 1 once/squares 1 1
	[ "$(behave 2 honest) $(behave 3) $(bought)" = "1 2 19" ]

	mesh_on 1 cell -q retire market
	mesh_on 1 cell -q run market
	run ! mesh_on 1 once/squares 1 1
	[[ $output == *"cell market refill once/math"* ]]
	until_so 60 is_spent 1 once/math
	mesh_on 1 cell market refill once/math
	until_so 60 mesh_on 1 cell health market
	mesh_on 1 once/squares 1 1

	buyer thrifty 'budget = 20, max_price = 4'
	behave 2 broken
	run -4 mesh_on 1 thrifty/squares 1 1
	[[ $output == *"m3 asks 5, above max_price"* && $output == *"mesh m2"* ]]

	# Without a third seller, nobody knows which of two is wrong.
	buyer twice 'budget = 20, agree = 2'
	behave 2 wrong
	run ! mesh_on 1 twice/squares 1 1
	[[ $output == *"m2 and m3 disagree"* && $output == *"0 right, 0 wrong"* ]]
	[ "$(score 2 wrong) $(score 3 wrong)" = "0 0" ]
}

@test "a client of cell::remote buys without its user, and refuses personal data" {
	mesh_on 2 cell -q run resilience
	build 2 front front
	mesh_on 1 cell -q auth add --no-password ada
	mesh_on 1 cell -q run ./front/front.cell
	run -0 mesh_on 1 cell call --as ada front Ask
	[[ $output == *"ada; the seller sees user '', 0 values"* ]]
	run ! mesh_on 1 cell call front Book
	[[ $output == *"buy outside of db::atomic"* ]]

	mkdir post sender
	cat >post/post.c <<-'E'
		#include <cell/cell.h>
		[[cell::service("post")]];
		struct [[cell::message]] person { [[security::pii]] const char *email; };
		struct [[cell::message]] letter { size_t n_to; const struct person *to; };
		[[cell::handler]] static int carry(struct cell_call *, const struct letter *) { return 0; }
	E
	mesh_on 1 cell -q run security
	build 1 post post
	mesh_on 1 cell -q run ./post/post.cell
	printf '#include <cell/cell.h>\n[[cell::remote(post = "post"), market::buy(budget = 9)]];\n' >sender/sender.c
	run ! build 1 sender sender
	[[ $output == *"'to' in Letter has personal data"* ]]
}

@test "the example of the manual works, and a mock stands in for the market" {
	mkdir halves shares
	blocks market-macros.7 EXAMPLES | awk 'BEGIN { to = "number.h" }
		/"number.h"/ { to = n++ ? "shares/shares.c" : "halves/halves.c" } { print >to }'
	cp number.h halves
	cp number.h shares
	build 2 halves halves
	build 1 shares shares
	mesh_on 2 cell -q run ./halves/halves.cell
	run -0 mesh_on 1 shares/shares
	[ "${lines[*]} $(bought)" = "1 2 3 15" ]

	cat >>shares/shares.c <<-'E'
		[[test::mock(halves, take)]]
		static int seven(struct cell_call *, const struct number *, struct number *out)
		{ out->value = 7; return 0; }
	E
	mesh_on 1 cell -q run test
	build 1 shares shares -DCELL_TEST
	cd shares
	printf 'test:\n\t./shares >result\n' >Makefile
	mesh_on 1 cell test
	[ "$(xargs <result)" = "7 7 7" ]
}

is_far() {
	mesh_on 1 cell market find math --json | jq -e '.candidates | any(.mesh == "m2" and .rtt_us > 110000)'
}

@test "a seller beyond the latency gets no call" {
	buyer near 'budget = 20, latency = "100ms"'
	mesh_between 1 2 delay 200ms
	until_so 60 is_far
	until_so 60 mesh_on 1 near/squares 1 1
	[ "$(behave 2) $(behave 3)" = "0 1" ]
}

@test "two files may have the same policy for a cell, but not different ones" {
	mkdir pair
	echo '[[cell::remote(math = "math"), market::buy(budget = 9)]];' | tee pair/pair.c >pair/other.c
	cat >>pair/pair.c <<-'E'
		int main(void)
		{
			struct cell_call *call = cell_open("pair");
			struct math_number n = { 3 };
			return cell_exit(call, math_square(call, &n, &n));
		}
	E
	build 2 pair pair other.c
	mesh_on 1 pair/pair
	sed -i 's/= 9/= 9, agree = 2/' pair/other.c
	build 2 pair pair other.c
	run ! mesh_on 1 pair/pair
	[[ $output == *"two market::buy for math differ"* ]]
}

@test "a seller keeps its calls though its storage is full and its own budget is spent" {
	build 1 . attic
	buyer once 'budget = 5'
	until_so 60 mesh_on 2 once/squares 1 1
	run ! mesh_on 2 once/squares 1 1
	until_so 60 is_spent 2 once/math
	mesh_on 2 cell market rent-out --space 1M --price 1
	run ! mesh_on 1 ./attic put 60 < <(head -c 2M /dev/zero)
	[[ $output == *"the space for rent is full"* ]]
	mesh_on 1 once/squares 1 1
	[ "$(bought)" -eq 3 ]
}
