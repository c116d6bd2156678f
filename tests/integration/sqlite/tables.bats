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
	sql 'DELETE FROM account WHERE id = 8'
	./shop add Eve
	[ "$(./shop | xargs)" = '7 ada 8 9 Eve 10' ]
	sql "INSERT INTO account (id, owner, balance) VALUES (5000, 'joe', 0)"
	./shop delete 5000
	./shop add kim
	[ "$(./shop get 5001)" = '5001 kim 10' ]
	[ "$(sql "SELECT count(*) FROM pragma_index_list('account')")" = 1 ]

	build "$(more '[[sqlite::default(3)]] int32_t floor;')"
	[ "$(sql 'SELECT remark, floor FROM account WHERE id = 7')" = 'stays|3' ]

	sql 'UPDATE account SET remark = NULL'
	build "$(more '[[sqlite::default(3)]] int32_t floor; bool has_remark; const char *remark;')"
	run -1 build "$(more '[[sqlite::default(4)]] int32_t floor;')"
	[[ $output == *'sqlite::dropped("remark")'* ]]
}

@test "a write to an adopted table loses nothing unseen" {
	sqlite3 dev.db "CREATE TABLE slot (name TEXT PRIMARY KEY COLLATE NOCASE,
		n INT UNIQUE ON CONFLICT REPLACE, home JSON, share REAL);
		CREATE TRIGGER stay BEFORE DELETE ON slot BEGIN SELECT RAISE(IGNORE); END;
		INSERT INTO slot VALUES ('a', 1, json_object('zip', 1, 'street', 'Via'), 0.123456789012)"
	cell sqlite adopt shop dev.db
	slot='struct [[sqlite::table]] slot { [[sqlite::key]] const char *name; int64_t n; struct home home; float share; };'
	build "\$a struct home { int32_t zip; }; $slot"
	run -7 cell db put slot name=b n=1 share=0 'home={"zip": 1}'
	run -7 cell db put slot name=A n=2 share=0 'home={"zip": 1}'
	run ! cell db put slot name=a n=2 'home={"zip": 2}'
	[[ $output == *"would lose JSON"* ]]
	run ! cell db delete slot a
	[[ $output == *"change 0 rows"* ]]
	cell db put slot name=a n=3 'home={"zip": 1}'
	cell db put slot name=a n=4
	[ "$(sql 'SELECT * FROM slot')" = 'a|4|{"zip":1,"street":"Via"}|0.123456789012' ]

	build "\$a struct home { int32_t zip; const char *street; }; $slot"
	cell db put slot name=a n=3 'home={"zip": 2, "street": "Via"}'
	run -1 build "\$a struct home { [[sqlite::renamed(from = \"zip\")]] int32_t code; const char *street; }; $slot"
	[[ $output == *"does not rewrite the adopted table"* ]]
}

@test "a table that sqlite3 drops is forgotten" {
	build
	./shop add ada
	build 's/card/token/g'
	sql 'DROP TABLE card'
	build 's/card/token/g'
	./shop delete 1
	[ "$(cell sqlite --json | jq -c '[.tables[].name]')" = '["account","token"]' ]
}

@test "migrations keep rows, secrets and the objects of other tools, and an older query goes on" {
	build 's/(file = "dev.db")//'
	./shop add ada red
	mv shop older
	# A rename of the file has stopped half-way.
	ln "$(cell sqlite path)" "$(dirname "$(cell sqlite path)")/dev.db"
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

# query TEXT [TABLES]: as a program that no build has checked
query() {
	cell call sqlite Queries.Run "$(jq -n --arg text "$1" --arg tables "${2:-account}" '{$text,
		tables: ($tables | split(" ") | map({store: "shop", name: .})),
		column_types: [{number: 1, type: "COLUMN_TYPE_INT64"}]} | if env.BARE then del(.tables) else . end')"
}

@test "a query only reads the tables that its request names" {
	build
	./shop add ada
	query 'WITH few AS (SELECT id FROM account LIMIT 3) SELECT count(*) FROM few'
	run -5 query 'SELECT holder FROM card'
	run -5 query 'SELECT count(*) FROM card'
	run -5 query 'SELECT at FROM _cell_changes'
	run -5 query 'SELECT id FROM "Main".account'
	run -5 query 'DELETE FROM main.account RETURNING id'
	run ! query 'SELECT 1; DELETE FROM main.account'
	# This text, with its one table, must not find the cached statement that had two.
	query 'SELECT id FROM account' 'card account'
	columns='"id" AS "id", "owner" AS "owner", "balance" AS "balance", "tags" AS "tags"'
	run -5 query "WITH \"account\" AS NOT MATERIALIZED (SELECT $columns FROM main.\"account\" WHERE 1) SELECT id FROM account" card
	BARE=1 query 'SELECT 1'
	BARE=1 run -5 query "ATTACH '$(cell sqlite path shop)' AS other"
	BARE=1 run -5 query 'PRAGMA user_version'
	BARE=1 run -5 query 'VACUUM'
	[ "$(./shop)" = '1 ada 10' ]
}

@test "SQL compares a number above 2^63, and refuses to compute with it" {
	build
	./shop add ada
	query 'SELECT count(*) FROM card WHERE number > 7' card
	query 'SELECT sum(holder) FROM card' card
	for text in 'sum(number)' 'number % 10' '2 * "Number"'; do
		run ! query "SELECT $text FROM card" card
		[[ $output == *OUT_OF_RANGE*"'number' is NaN or above"* ]]
	done
}

@test "an index loses no row of an OR whose sides have different collations" {
	build
	./shop add Ada
	run -0 query "SELECT 7700 + count(*) FROM account WHERE owner = 'ada' COLLATE NOCASE OR owner = 'bob'"
	[ "$output" = "$(query 'SELECT 7701')" ]
}
