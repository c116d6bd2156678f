#!/usr/bin/env bats
# A restored mesh finds its tables on a database server, where they have changed since.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

health_says() { [[ $(cell health) == *"$1"* ]]; }
undo_remove() { mark_remove '\/undo shop shop\/item'; }
label='[[db::renamed(from = "stock"), db::default(4)]] int64_t amount;'

@test "a version that is older than another mesh's table is unhealthy, but not after an undo" {
	shop_deploy "$stock"
	shop_write "$label"
	cell -q build --fix -- -s
	site_deploy
	site_undo
	cell health

	# After a restore to new servers, the mark names another mesh. The undo still counts.
	mark_remove shop
	foreign_mark=$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt")
	server_do "$foreign_mark"
	cell health

	# That of another version does not.
	undo_remove
	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/undo-mark-1.txt")"
	cell -q retire shop
	until_so 60 health_says 'renamed column stock of table item to amount'
	run ! cell health
	server_do "$(grep -o "DELETE FROM [^']*'shop'" <<<"$output" | head -n 1)"
	until_so 60 cell -q health

	server_do "$foreign_mark"
	cell -q retire shop
	until_so 60 health_says 'deploy the newer source'
	site_deploy
	until_so 60 cell -q health
}

@test "so is a version that lacks a column of another mesh's table" {
	shop_deploy
	shop_write "$stock"
	cell -q build --fix -- -s
	site_deploy
	site_undo
	cell health

	undo_remove
	mark_remove shop
	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt")"
	cell -q retire shop
	until_so 20 health_says 'added column stock'
}

@test "the refusal of another mesh's table has the statement that ends it" {
	shop_deploy
	shop_write "$stock"
	is_refused node1 laptop_build
	server_do "$(grep -o "DELETE FROM [^']*'shop'" <<<"$output" | head -n 1)"
	laptop_build
	has_column stock
}

@test "a command's filter knows an enumerator that another node has added" {
	laptop_start
	shop_write 'enum size size;'
	sed -i '2a enum size { SMALL };' shop/shop.c
	laptop_build
	[ "$(site_rows postgres:shop/item)" -eq 0 ]
	sed -i 's/SMALL/SMALL, LARGE/' shop/shop.c
	laptop_build
	cell db count postgres:shop/item --where 'size == LARGE'
}
