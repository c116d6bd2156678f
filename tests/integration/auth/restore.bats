#!/usr/bin/env bats
# What a restore does to credentials.

load club

setup_file() { club_build; }
setup() {
	skip_if_sanitized
	node_start
	club_run
}
teardown() {
	copy cell -q down 2>/dev/null || true
	node_stop
}

copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$dir/new/state "$@"; }
key_of() { cell -q auth key "$1"; }

@test "tokens and keys that are newer than the backup end, and older ones stay" {
	cell -q auth add ada <<<"correct horse"
	old_key=$(key_of ada)
	old=$(token_of ada)
	cell -q backup "$dir/node.tar"
	new=$(token_of bob)
	new_key=$(key_of ada)
	copy cell -q restore "$dir/node.tar"
	copy cell -q init --name "copy$$"
	copy cell -q up
	# The original may go on signing with its key.
	latest=$(token_of eve)

	# Nobody has asked it, but other nodes must learn of the restore.
	until_so 30 test ! -e "$dir/new/state/auth/restored-time"
	copy refuses "a restore has ended the token" trade "$new"
	copy refuses "a restore has ended the token" trade "$latest"
	copy refuses UNAUTHENTICATED trade "$new_key"
	copy trade "$old"
	copy trade "$old_key"
	copy trade "$(copy token_of carol)"
}

@test "cell db restore ends all tokens, also while auth runs" {
	token_of ada
	cell -q db backup "$dir/tables"
	new=$(token_of bob)
	cell -q disable celldb
	rm -r "$CELL_STATEDIR/celldb"
	cell -q db restore "$dir/tables"
	cell -q enable celldb
	until_so 30 trade "$(until_so 30 token_of carol)"
	refuses "a restore has ended the token" trade "$new"
}

@test "the time that a restore has left ends newer tokens" {
	token=$(token_of ada)
	trade "$token"
	install -m 644 "$CELL_TOP/tests/formats/restored-time-1" "$CELL_STATEDIR/auth/restored-time"
	refuses "a restore has ended the token" trade "$token"
}
