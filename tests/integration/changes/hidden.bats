#!/usr/bin/env bats
# A deploy, where PostgreSQL's row security hides all rows from the cell.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

note='bool has_note; const char *note;'

rows_hide() {
	shop_write "$note"
	store_build
	site_deploy -q
	sql "INSERT INTO item VALUES (1, 'theirs'); CREATE ROLE app LOGIN IN ROLE owner;
		ALTER TABLE item ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"
	sed -i 's/^user = owner/user = app/' "$PG_STATE/postgres.conf"
	cell -q retire postgres
	cell -q run postgres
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
