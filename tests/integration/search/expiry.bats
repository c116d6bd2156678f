#!/usr/bin/env bats
# An expired row that cannot be deleted leaves searches and memoized results.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load shop

setup() { shop_setup; }

teardown() {
	postgres_stop
	node_stop
}

expires() {
	sed "s/\<db::/$ns::/g" "$BATS_TEST_DIRNAME/expiry.c" >shop.c
	cellc --start $flags -o shop shop.c $libs
	cell -q run cache
	./shop
}

@test "no result outlasts its row" {
	expires
}

@test "the same on PostgreSQL" {
	on_postgres
	expires
}
