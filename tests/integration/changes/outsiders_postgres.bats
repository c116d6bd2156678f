#!/usr/bin/env bats
# As outsiders.bats, for what only PostgreSQL has: enum types, and tables of several programs.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

@test "a node outside the mesh adds no label to a deployed table's enum" {
	member='[[postgres::enum("media")]] enum media media;'
	sed "$to_engine" <<<"enum media { MPEG }; struct [[db::table]] item { [[db::key]] int64_t id; $member }; $ping" |
		site_program shop
	laptop_start
	laptop_build
	site_deploy
	sed -i 's/MPEG/MPEG, FLAC/' shop/shop.c
	is_refused node1 laptop_build

	# Another program's table would share the type.
	sed '1,2d; s/ item / song /' shop/shop.c | site_program store
	site_cells store
	is_refused node1 laptop_build
	run ! sql "SELECT 'FLAC'::media"
	sql "SELECT 'MPEG'::media"
}

@test "a program outside the mesh adopts a deployed table only to read and write its rows" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, at timestamptz NOT NULL)'
	sql "INSERT INTO item VALUES (1, '2020-01-01')"
	shop_deploy 'cell_time at;'
	site_cells store
	# store_write ATTRIBUTE-OF-TABLE ATTRIBUTE-OF-COLUMN
	store_write() {
		site_program store <<<"struct [[postgres::table $1]] item {
			[[postgres::key]] int64_t id; $2 cell_time at; }; $ping"
	}
	store_write '' '[[postgres::expires]]'
	is_refused node1 laptop_build
	store_write ', postgres::outside_writes' ''
	is_refused node1 laptop_build
	store_write '' ''
	laptop_build

	# That adoption stands in the way of a rename, until it is withdrawn.
	site_cells shop
	sed -i 's/table]] item/table("ware"), postgres::renamed(from = "item")]] item/' shop/shop.c
	run ! cell -q build --fix -- -s
	[[ $output == *"program 'store' declares it too"*'DELETE FROM'* ]]
	advice=${output#*DELETE FROM}
	sql "DELETE FROM${advice%%\`*}"
	cell -q build --fix -- -s
	site_deploy
	[ "$(sql 'SELECT count(*) FROM ware')" -eq 1 ]
}
