#!/usr/bin/env bats
# search::filter on lists, on both back ends.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load shop

setup() { shop_setup; }

teardown() {
	postgres_stop
	node_stop
}

# passes IDS ARGUMENT...: the index counts as many rows as the page has
passes() {
	finds "$@"
	[ "$(cell search --json product "${@:2}" | jq .total)" = "$(wc -w <<<"$1")" ]
}

facets() { cell search --json product "$@" | jq -r '[.facets[] | "\(.value)=\(.count)"] | join(" ")'; }

lists_filter() {
	sed "s/\<db::/$ns::/g" "$CELL_TOP/tests/integration/search/lists.c" >shop.c
	cellc --start $flags -o shop shop.c $libs
	./shop
	passes '1 2' --where tags=sale
	passes '' --where tags=sal
	passes 1 shoo --where tags=sale
	passes '1 2' --where tags=new --where 'tags=a",\é'
	passes 1 --where 'tags has new' --where 'tags has sale'
	passes '2 3' --where 'tags!=new'
	passes 2 --where 'sizes>10'
	passes 1 --where 'sizes<0'
	[ "$(facets -f tags -f sizes)" = 'sale=2 a",\é=1 new=1 9=2 -1=1 40=1' ]
	[ "$(facets shoe -f tags)" = 'new=1 sale=1' ]
	passes '3 2 1' --sort stars
	passes '2 3 1' shoe boot --sort -stars
	run -2 cell search product --sort tags
	[[ $output == *"'tags' is a list"* ]]
	run -2 cell search product --where sizes=big
}

@test "a list filters and is counted by its items, and NULL sorts last" {
	lists_filter
}

@test "the same on PostgreSQL" {
	on_postgres
	lists_filter
}
