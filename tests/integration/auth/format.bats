#!/usr/bin/env bats
# What version 1 of the cell auth has stored: the user ada, her role, and her API key.

load club

teardown() { node_stop; }

@test "a backup of its tables is restored, and its key is good" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/auth-1/backup.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	ticket=$(trade "$(<"$CELL_TOP/tests/formats/auth-1/key")")
	[ "$(claim "$ticket" user)" = ada ]
	[ "$(claim "$ticket" grants | xargs)" = 'admin articles:write' ]
}
