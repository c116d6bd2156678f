#!/usr/bin/env bats
# The files of sqlite:: are shared with other programs. engines/ has the stories of all tables.
# shellcheck disable=SC2154 # variables of the helpers

load shop

@test "sqlite3 reads our rows, we read its rows, and its writes conflict with ours" {
	build
	[[ $(cell sqlite path shop) == "$CELL_STATEDIR"/*/shop/dev.db ]]
	./shop add ada red 'a "b"'
	[ "$(sql 'SELECT id, owner, balance, tags ->> 1 FROM account')" = '1|ada|10|a "b"' ]
	[ "$(sql 'SELECT hex(number), typeof(pin) FROM card')" = 'FFFFFFFFFFFFFFFE|blob' ]
	run -1 grep -r hush "$(dirname "$(cell sqlite path shop)")"
	[ "$(./shop pin 1)" = hush ]

	id=$(sql "INSERT INTO account (owner, balance, tags) VALUES ('bob', 3, json_array('é')) RETURNING id")
	[ "$(./shop get "$id")" = "$id bob 3 é" ]
	./shop add eve

	./shop twice 1 "sqlite3 $(cell sqlite path shop) 'UPDATE account SET balance = 21 WHERE id = 1'"
	[ "$(sql 'SELECT balance FROM account WHERE id = 1')" = 42 ]

	sql "UPDATE account SET balance = 'much' WHERE id = 1"
	run -1 ./shop get 1
	[[ $output == *"account with id 1: column 'balance' is text, which does not fit int64"* ]]
	run ! ./shop
	[[ $output == *"column 'balance' is text"* ]]
	sql "UPDATE account SET balance = 1 WHERE id = 1"
	./shop delete 1
	[ "$(sql 'SELECT count(*) FROM card')" = 1 ]
	[ "$(cell sqlite --json | jq -c '[.tables[].name]')" = '["account","card"]' ]
}

@test "a write to a locked file waits until its deadline, while reads go on" {
	build
	./shop add ada
	mkfifo orders
	sqlite3 "$(cell sqlite path shop)" <orders 3>&- &
	locker=$!
	exec 8>orders
	printf '.timeout 60000\nBEGIN IMMEDIATE;\n.system touch locked\n' >&8
	until_so 60 test -e locked

	[ "$(./shop get 1)" = '1 ada 10' ]
	WITHIN_MS=500 run -6 ./shop twice 1
	./shop twice 1 3>&- 8>&- &
	waiting=$!
	until_so 60 health_says 'another program has locked'
	exec 8>&-
	wait "$waiting" "$locker"
	[ "$(./shop get 1)" = '1 ada 20' ]
	until_so 60 cell -q health
}
