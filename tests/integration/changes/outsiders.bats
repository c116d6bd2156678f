#!/usr/bin/env bats
# A node outside the mesh, such as a laptop, uses the database server of a deployed cell.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

@test "a node outside the mesh does not migrate a deployed table" {
	shop_deploy
	laptop_build
	shop_write "$stock"
	is_refused node1 laptop_build
	run ! has_column stock

	cell -q build --fix -- -s
	is_refused node1 site_builder timeout 60 shop/build/shop
	is_refused node1 site_builder cell deploy --grant --check
	is_refused node1 site_builder cell deploy --grant
	run ! has_column stock
	site_deploy
	has_column stock
	site_undo
	shop_write
	laptop_build

	mark_remove shop
	shop_write "$stock ${stock/stock/price}"
	laptop_build
	has_column price
	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt")"
	shop_write "$stock ${stock/stock/price} ${stock/stock/weight}"
	is_refused web1 laptop_build
}

@test "a node outside the mesh neither binds, takes nor rewrites a deployed table" {
	first='[[db::migration(1)]] int first(struct cell_call *) { return 0; }'
	shop_deploy '' "$first"
	shop_write '' "$first"'
		struct [[db::table]] like { [[db::key]] int64_t id; [[db::ref("item")]] int64_t of; };'
	is_refused node1 laptop_build
	shop_write '' "$first"'
		[[db::migration(2)]] int fill(struct cell_call *call) { return item_put(call, &(struct item){ 7 }); }'
	is_refused node1 laptop_build
	[ "$(site_rows shop/item)" -eq 0 ]

	sed "$to_engine" <<-'C' | site_program store
		struct [[db::table, db::renamed(from = "shop/item")]] item { [[db::key]] int64_t id; };
	C
	site_cells store
	is_refused node1 laptop_build
	cell db put shop/item id=1
}

@test "another program outside the mesh neither changes nor binds a deployed table" {
	# In MongoDB a collection has one program, and the other gets a new one.
	[ "$database" = mongo ] || sql 'CREATE TABLE item (id bigint PRIMARY KEY, stock bigint NOT NULL)'
	shop_deploy 'int64_t stock;'
	cell db put shop/item id=1 stock=5
	site_cells store
	store_write() { sed "$to_engine" <<<"$1 $ping" | site_program store; }
	store_write 'struct [[db::table]] item { [[db::key]] int64_t id; int64_t stock; };'
	laptop_build

	store_write 'struct [[db::table, db::dropped("stock")]] item { [[db::key]] int64_t id; };'
	[ "$database" = mongo ] || is_refused node1 laptop_build
	[ "$database" = postgres ] || laptop_build
	[ "$(cell db get --json shop/item 1 | jq .stock)" -eq 5 ]

	store_write 'struct [[db::table]] item { [[db::key]] int64_t id; int64_t stock; };
		struct [[db::table]] like { [[db::key]] int64_t id; [[db::ref("item")]] int64_t of; };'
	[ "$database" = mongo ] || is_refused node1 laptop_build
}

@test "a member that does not run the cell changes none of its tables, nor does a removed one" {
	laptop_start laptop
	shop_write "$stock"
	laptop_build
	site_deploy
	cell db put shop/item id=1 stock=5
	cell -q gateway invite | site_builder sh
	shop_write
	sed -i 's/::table]]/::table, db::dropped("stock")]]/' shop/shop.c
	sed -i "$to_engine" shop/shop.c
	is_refused node1 laptop_build
	cell -q build --fix -- -s
	is_refused node1 site_builder timeout 60 shop/build/shop
	touch shop/shop.c
	cell gateway trust remove laptop
	is_refused node1 laptop_build
	[ "$(cell db get --json shop/item 1 | jq .stock)" -eq 5 ]
}

@test "a check sees the mark that an undone rename has left" {
	shop_write
	cell -q build --fix -- -s
	site_deploy
	cell db put "$database:shop/item" id=1
	site_cells store
	site_add renamed 'cell.shop = store'
	sed "$to_engine" <<<"struct [[db::table]] item { [[db::key]] int64_t id; }; $ping" | site_program store
	store_build
	site_deploy
	site_undo

	# After a restore to new servers, that mark names another mesh.
	mark_remove store
	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt" | sed s/shop/store/)"
	run ! site_deploy --check
	[[ $output == *'store is deployed on web1, in another mesh'* ]]
	run ! site_deploy
	[[ $output == *'store is deployed on web1'*'nothing was changed'* ]]
	mark_remove store
	site_deploy
	[ "$(site_rows "$database:store/item")" -eq 1 ]
}
