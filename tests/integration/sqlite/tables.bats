#!/usr/bin/env bats
# Adopting and migrating the tables of sqlite::, and what the build refuses.

load shop

# Puts the cards into a store of their own.
apart='s/table]] card/table(shared = "cards")]] card/; s/sqlite::ref(.*)/sqlite::index/'

@test "a file is adopted if it fits, and keeps what the struct does not know" {
	sqlite3 dev.db "CREATE TABLE Account (Id INTEGER PRIMARY KEY, owner VARCHAR(40) COLLATE NOCASE UNIQUE,
		balance BIGINT, tags TEXT, remark TEXT);
		INSERT INTO Account VALUES (7, 'ada', 4, NULL, 'stays'), (8, 'bob', NULL, NULL, NULL)"
	echo 'This is a text, and no database.' >text.db
	run ! cell sqlite adopt shop text.db
	[[ $output == *"not a database"* ]]
	cell sqlite adopt shop dev.db
	run -7 cell sqlite adopt shop dev.db

	run -1 build "$(more 'int64_t remark;')"
	[[ $output == *"'remark' is TEXT in table account, and the struct needs INTEGER"* ]]
	run -1 build
	[[ $output == *"account with id 8: column 'balance' is NULL"* ]]
	sql 'UPDATE account SET balance = 0 WHERE id = 8'
	run -0 build
	[[ $output == *"adopted table account"* ]]
	./shop twice 7
	./shop add Eve
	[ "$(./shop | xargs)" = '7 ada 8 8 bob 0 9 Eve 10' ]
	[ "$(sql "SELECT count(*) FROM pragma_index_list('account')")" = 1 ]

	build "$(more '[[sqlite::default(3)]] int32_t floor;')"
	[ "$(sql 'SELECT remark, floor FROM account WHERE id = 7')" = 'stays|3' ]
}

@test "migrations keep rows, secrets and the objects of other tools, and an older query goes on" {
	build 's/(file = "dev.db")//'
	./shop add ada red
	mv shop older
	sql 'CREATE INDEX mine ON account (balance); CREATE VIEW rich AS SELECT id FROM account'
	edit=$(more '[[sqlite::computed(id * 30)]] int64_t triple;')
	build "$edit"
	[[ $(cell sqlite path) == */dev.db ]]
	[ "$(sql 'SELECT triple FROM account INDEXED BY mine JOIN rich USING (id)')" = 30 ]

	edit+='; s/balance/money/g; s/>= 0)/&, sqlite::renamed(from = "balance")/'
	edit+='; s/card/token/g; s/\]\] token {/, sqlite::renamed(from = "card")&/'
	build "$edit"
	[ "$(sql 'SELECT money FROM account JOIN token ON holder = id')" = 10 ]
	[ "$(./older)" = '1 ada 10 red' ]
	[ "$(./older pin 1)" = hush ]
	run -7 ./older add ada
	cell sqlite rotate-key
	[ "$(./shop pin 1)" = hush ]

	sql 'ALTER TABLE account ADD remark TEXT'
	run -1 build "$edit; s/id \* 30/id * 4/"
	[[ $output == *"would lose its column 'remark'"* ]]
	[ "$(sql 'PRAGMA integrity_check')" = ok ]
}

# refuses SED-SCRIPT TEXT
refuses() {
	run -1 build "$1"
	[[ $output == *"shop.c:"*"$2"* ]]
}

@test "the build refuses what SQLite cannot promise" {
	refuses 's|dev.db|../dev.db|' 'not a valid file name'
	refuses 's/table]] card/table(file = "other.db")]] card/' "are in one file"
	refuses 's/file = "dev.db"/replicate = "raft"/' 'does not replicate'
	[ -z "$(cell sqlite path)" ]
	refuses 's/SELECT pin/SELECT pni/' 'no such column: pni'
	refuses 's/FROM card/FROM _cell_changes/' 'no such table'
	refuses "$apart" "'add' writes the stores 'shop' and 'cards'"
	refuses "$apart; s/FROM card/&, account/" 'reads one store'
}

@test "a transaction reads a second store, but cannot write it" {
	edit='s/account.balance \*= 2;/uint64_t n; if ((r = card_count(call, \&n))) return r; account.balance = n;/'
	# The compiler does not see a call through a pointer.
	build "$apart; $edit; s/card_insert/(*&)/"
	run ! ./shop add ada
	[[ $output == *"cannot write two files atomically"* ]]
	[ -z "$(./shop)" ]
	sql "INSERT INTO account (id, owner, balance) VALUES (1, 'ada', 7)"
	./shop twice 1
	[ "$(./shop)" = '1 ada 0' ]
}

# query TEXT: as a program that no build has checked
query() {
	cell call sqlite Queries.Run "$(jq -n --arg text "$1" '{$text, tables: [{store: "shop", name: "account"}],
		column_types: [{number: 1, type: "COLUMN_TYPE_INT64"}]} | if env.BARE then del(.tables) else . end')"
}

@test "a query only reads the tables that its request names" {
	build
	./shop add ada
	query 'WITH few AS (SELECT id FROM account LIMIT 3) SELECT count(*) FROM few'
	run -5 query 'SELECT holder FROM card'
	run -5 query 'SELECT count(*) FROM card'
	run -5 query 'SELECT at FROM _cell_changes'
	run -5 query 'DELETE FROM main.account RETURNING id'
	run ! query 'SELECT 1; DELETE FROM main.account'
	BARE=1 query 'SELECT 1'
	BARE=1 run -5 query "ATTACH '$(cell sqlite path shop)' AS other"
	BARE=1 run -5 query 'PRAGMA user_version'
	BARE=1 run -5 query 'VACUUM'
	[ "$(./shop)" = '1 ada 10' ]
}
