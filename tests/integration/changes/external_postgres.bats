#!/usr/bin/env bats
# A deployed program and the owner of its external table change it in turn.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

# shop_build MEMBERS
shop_build() {
	site_program shop <<-C
		struct [[postgres::table(external = true)]] item { [[postgres::key, postgres::serial]] int64_t id; $1 };
		[[cell::handler]] static int add(struct cell_call *call) { return item_insert(call, &(struct item){ 0 }); }
	C
	laptop_build
}

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }
add() { cell call shop Add; }

@test "health fails while an adopted table lacks a foreign key of its struct" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, part bigint NOT NULL REFERENCES item)'
	shop_deploy '[[db::ref("item")]] int64_t part;'
	sql 'ALTER TABLE item DROP CONSTRAINT item_part_fkey'
	node_kill postgres
	until_so 60 health_says "column 'part' of table public.item has no foreign key"
	sql 'ALTER TABLE item ADD FOREIGN KEY (part) REFERENCES item'
	until_so 60 cell health
}

@test "health names what the owner has changed, and a deploy mends it" {
	sql 'CREATE TABLE item (id bigserial PRIMARY KEY, cents int NOT NULL, size int NOT NULL DEFAULT 4)'
	laptop_start
	shop_build 'int32_t cents; int32_t size;'
	site_deploy
	add

	# Both a build and a deploy check the table as it is now.
	shop_build 'int32_t cents;'
	sql 'ALTER TABLE item RENAME cents TO amount'
	until_so 60 health_says "shop: table public.item has no column 'cents'"
	run ! site_deploy
	[[ $output == *"has no column 'cents'"* ]]
	touch shop/shop.c
	run ! laptop_build
	[[ $output == *"has no column 'cents'"* ]]

	shop_build '[[postgres::column("amount")]] int64_t cents;'
	site_deploy
	until_so 60 cell health
	add
	[ "$(sql 'SELECT amount, size FROM item ORDER BY id' | xargs)" = '0|0 0|4' ]

	sql 'ALTER TABLE item ALTER size DROP DEFAULT'
	until_so 60 health_says "its column 'size' needs a value"
	sql 'ALTER TABLE item DROP size'
	until_so 60 cell health
	add
}
