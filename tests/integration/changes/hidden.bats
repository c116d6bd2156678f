#!/usr/bin/env bats
# A deploy, where PostgreSQL's row security hides all rows from the cell.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

note='bool has_note; const char *note;'

# item_hide VALUE: of the second column of a new row
item_hide() {
	sql "INSERT INTO item VALUES (1, '$1'); CREATE ROLE app LOGIN IN ROLE owner;
		ALTER TABLE item ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"
	sed -i 's/^user = owner/user = app/' "$PG_STATE/postgres.conf"
	cell -q retire postgres
	cell -q run postgres
}

rows_hide() {
	shop_write "$note"
	store_build
	site_deploy -q
	item_hide theirs
}

@test "a deploy and its plan refuse to rewrite them" {
	rows_hide
	shop_write 'bool has_note; [[db::encrypted]] const char *note;'
	store_build
	run ! site_deploy --plan
	[[ $output == *'this needs every row'* ]]
	run ! site_deploy
	[[ $output == *'this needs every row'* ]]
	prints theirs sql 'SELECT note FROM item'
}

@test "a table that a deploy leaves behind does not pass for empty" {
	rows_hide
	site_program shop <<<"$ping"
	store_build
	run -0 site_deploy
	[[ $output == *'the table item may have rows'*'this needs every row'* ]]
}

@test "an undo does not take hidden rows for ones that it can read" {
	shop_write 'int32_t qty;'
	store_build
	site_deploy -q
	shop_write 'int64_t qty;'
	store_build
	site_deploy -q --accept old-version
	item_hide 5000000000
	run -1 site_undo
	[[ $output == *'item.qty were not checked: this needs every row'* ]]
	[[ $output == *'the rows could not be searched for such values'* ]]
}
