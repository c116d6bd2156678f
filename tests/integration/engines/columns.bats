#!/usr/bin/env bats
# Nested columns, descending and long indexes, and the accessors of references.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/columns" columns
	cp "$BATS_TEST_DIRNAME/columns/check.h" .
}

teardown() {
	engine_stop
	node_stop
}

# build NAME [SCRIPT]: that program, after sed has edited it
build() {
	local queries=
	! engine_has_queries || queries=-DQUERIES
	sed "${2:-}; $to_engine" "$BATS_TEST_DIRNAME/columns/$1.c" >"$1.c"
	cellc $flags $queries -o "$1" "$1.c" $libs
}

@test "structs, lists of structs and maps come back as they were written" {
	build nested
	./nested
	[ "$database" != celldb ] || return 0
	cell -q run celldb
	to_engine='' build nested
	cell -q db copy folio --from "$database" --to celldb
}

@test "descending and long indexes give their ranges in order" {
	build indexes
	./indexes
}

@test "a reference has an accessor, unless its name is taken" {
	build accessors
	./accessors
}

@test "a nested struct gains, reorders, renames and loses members" {
	build cart
	./cart new
	mv cart old

	build cart 's/struct item {/& int32_t n;/; s/\.cost = 7/&, .n = 3/; s/"%s %d/& %d/; s/(int)item->cost/&, item->n/'
	[ "$(./cart)" = "new 7 0" ]
	./old pen
	./cart ink
	# The older program may leave the column alone, but not replace it.
	[ "$(./old)" = "ink 7" ]
	run -1 ./old cup
	[[ $output == *"items: the write would lose members"* ]]
	[ "$(./cart)" = "ink 7 3" ]

	run -1 build cart 's/cost/price/'
	[[ $output == *"items.n is gone"*"items.cost is gone"*"::renamed"* ]]
	build cart 's/cost/price/; s/int64_t price/[[db::renamed(from = "cost")]] &/; s/struct item {/struct [[db::dropped("n")]] item {/'
	run -1 ./old
	[[ $output == *"cart.items.cost, which is gone"* ]]
	# The rows were rewritten, so the attributes may go.
	build cart 's/cost/price/; /char \*name/d; s/int64_t price;/& const char *name;/'
	[ "$(./cart)" = "ink 7" ]
	run -1 build cart 's/cost/price/; s/int64_t price/float price/'
	[[ $output == *"items.price is gone or changed"* ]]
	run -1 build cart 's/cost/sum/; s/int64_t sum/[[db::renamed(from = "price")]] float sum/'
	[[ $output == *"for another type, add a new member"* ]]
}

@test "an older program keeps the new members of a nullable struct, unless it writes NULL" {
	local old='s/size_t n_items;//; s/ .n_items = 1,//'
	local clears='s/CHECK(cart_put/cart.items = NULL; &/'
	items() { cell db get "$database:columns/cart" 1 --json | jq -c .items; }
	build cart "$old; $clears"
	mv cart clears
	build cart "$old"
	mv cart old
	build cart "$old; s/struct item {/& int32_t n;/"
	echo '{"id": 1, "items": {"n": 3}}' | cell -q db put "$database:columns/cart"
	./old
	[ "$(items | jq .n)" = 3 ]
	./clears
	[ "$(items)" = null ]
}

pay() { cell db get "$database:columns/wallet" 1 --json | jq -c .pay; }
pay_set() { cell -q db update "$database:columns/wallet" --where 'id == 1' "pay=$1"; }

@test "a tagged union has at most one alternative, and comes back from an export" {
	build wallet
	[ "$(./wallet 0) $(pay)" = '0 {}' ]
	[ "$(./wallet 2) $(pay)" = '2 {"points":0}' ]
	[ "$(./wallet 1) $(pay)" = '1 {"iban":""}' ]
	run -1 ./wallet 3
	[[ $output == *"pay: has no alternative '3'"* ]]
	run ! pay_set '{"iban": "a", "points": 0}'
	[[ $output == *"pay: has two alternatives"* ]]
	run ! pay_set '{"gift": 0}'
	[[ $output == *"pay: has no alternative 'gift'"* ]]

	pay_set '{"iban": null, "points": 7}'
	cell db scan --csv "$database:columns/wallet" >rows.csv
	./wallet 1
	cell -q db put --csv "$database:columns/wallet" <rows.csv
	[ "$(./wallet) $(pay)" = '2 {"points":7}' ]
}

@test "a tagged union gains, renames and loses alternatives" {
	gift='s/PAY_IBAN,/PAY_GIFT, &/; s/const char \*iban;/bool gift; &/'
	build wallet
	./wallet 2
	mv wallet old

	build wallet "$gift"
	[ "$(./wallet) $(./old)" = "3 2" ]
	./wallet 1
	run -1 ./old
	[[ $output == *"has no alternative 'gift'"* ]]
	[ "$(pay)" = '{"gift":false}' ]

	# A row has it, although its value is zero.
	run -1 build wallet 's/code\[4]/code[5]/'
	[[ $output == *"pay.gift is gone"* ]]
	build wallet "$gift"'; s/PAY_GIFT/PAY_FREE/; s/bool gift/[[db::renamed(from = "gift")]] bool free/'
	[ "$(./wallet) $(pay)" = '1 {"free":false}' ]
	build wallet 's/cell::oneof]] pay/cell::oneof, db::dropped("free")]] pay/'
	[ "$(./wallet) $(pay)" = '0 {}' ]
}
