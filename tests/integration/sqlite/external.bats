#!/usr/bin/env bats
# An external table is only viewed: its owner's file gets nothing but rows.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers

load shop

setup() {
	shop_setup
	sqlite3 owner.db 'CREATE TABLE client (id integer NOT NULL PRIMARY KEY AUTOINCREMENT,
		name varchar(40) NOT NULL UNIQUE, joined datetime, photo BLOB);
	CREATE TABLE "Open Bill" (id integer PRIMARY KEY AUTOINCREMENT, "default" bool NOT NULL,
		cents int NOT NULL, note text DEFAULT '\''none'\'', twice int AS (2 * cents),
		client bigint REFERENCES client DEFERRABLE INITIALLY DEFERRED);
	CREATE INDEX by_client ON "Open Bill" (client); CREATE TABLE keyless (x);
	INSERT INTO client VALUES (1, '\''ada'\'', '\''2031-05-06 07:08:09'\'', NULL);
	INSERT INTO "Open Bill" VALUES (1, 1, 5, '\''first'\'', 1), (2, 0, 7, NULL, NULL)'
	cell -q sqlite adopt shop owner.db
	before=$(schema)
}

key='[[sqlite::key, sqlite::serial]] int64_t id;'
all="$key"' [[sqlite::column("default")]] bool is_default; int32_t cents;
	bool has_client; [[sqlite::ref("client")]] int64_t client;'

# view MEMBERS [BODY]: BODY has call, row and err
view() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[sqlite::table(external = true)]] client { $key const char *name; };
		struct [[sqlite::table(name = "Open Bill", external = true)]] bill { $1 };
		${more:-}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			struct bill row = { 0 };
			int err = bill_get(call, 1, &row);

			${2:-}
			return cell_exit(call, err);
		}
	C
	cellc $flags -o shop shop.c $libs
}

rows() { sql 'SELECT * FROM "Open Bill"' | xargs; }
schema() { sql .schema 'PRAGMA journal_mode' 'PRAGMA schema_version'; }

@test "a query does not round an integer to a double" {
	more='[[sqlite::query("SELECT $1 + id FROM client")]] int ask(struct cell_call *call, int64_t n, double *ret);'
	view "$all" 'puts(cell_status_name(ask(call, 1, &(double){ 0 })));
		puts(cell_status_name(ask(call, INT64_C(1) << 53, &(double){ 0 })));'
	[ "$(./shop | xargs)" = 'OK OUT_OF_RANGE' ]
}

@test "a struct with some of the columns reads and writes, and leaves no trace" {
	more='[[sqlite::query("SELECT sum(cents) FROM bill WHERE is_default")]] int total(struct cell_call *call, int64_t *ret);'
	view "$all" 'int64_t sum = 0;
		row.cents = 8;
		err = err ?: bill_update(call, &row);
		row.cents = 6;
		err = err ?: bill_update(call, &row);
		row.id = 0;
		err = err ?: bill_insert(call, &row) ?: total(call, &sum);
		row.client = 9;
		printf("%d %d %s", (int)row.id, (int)sum, cell_status_name(bill_update(call, &row)));
		printf(" %s\n", cell_status_name(client_delete(call, 1)));'
	[ "$(./shop)" = '3 12 FAILED_PRECONDITION FAILED_PRECONDITION' ]
	[ "$(rows)" = '1|1|6|first|12|1 2|0|7||14| 3|1|6|none|12|1' ]
	cell health
	[ "$(schema)" = "$before" ]
}

@test "an exec has the names of the struct" {
	more='[[sqlite::exec("UPDATE bill SET is_default = NOT is_default WHERE id = $1 RETURNING cents")]]
		int flip(struct cell_call *call, int64_t id, int32_t *ret);
		[[sqlite::exec("DELETE FROM bill AS b WHERE b.is_default AND cents = 5", full_scan = true)]] int wipe(struct cell_call *call);'
	view "$all" 'err = err ?: flip(call, 2, &row.cents) ?: wipe(call); printf("%d\n", row.cents);'
	[ "$(./shop)" = 7 ]
	[ "$(rows)" = '2|1|7||14|' ]
}

@test "the build refuses what the table lacks, and tables of Cell beside it" {
	run ! view "$key int32_t gone; const char *note; const char *cents;"
	[[ $output == *"has no column 'gone'"*"'note' of table Open Bill may be NULL"*"'cents' of table Open Bill is INT"* ]]
	run ! view "$key [[sqlite::index, sqlite::ref(\"client\")]] int64_t cents;"
	[[ $output == *'no index on (cents)'*'no foreign key to client'* ]]
	own='struct [[sqlite::table]] own { [[sqlite::key]] int64_t id; };'
	more=$own run ! view "$all"
	[[ $output == *'Cell adds nothing to their file'* ]]
	view "$all"
	cell -q retire sqlite
	cell -q run sqlite
	echo "#include <cell/cell.h>
		$own" >own.c
	run ! cellc $flags -c own.c
	[[ $output == *'Cell adds nothing to their file'* ]]
	[ "$(schema)" = "$before" ]
}

@test "a failed adoption leaves no trace, and a good one numbers past other writers" {
	echo '#include <cell/cell.h>
		struct [[sqlite::table]] client { [[sqlite::key]] int64_t id; int32_t gone; };' >own.c
	run ! cellc $flags -c own.c
	[[ $output == *"has no column 'gone'"* ]]
	[ "$(schema)" = "$before" ]

	sql 'CREATE TABLE ticket (name TEXT PRIMARY KEY, number INTEGER)'
	echo '#include <cell/cell.h>
		struct [[sqlite::table]] ticket { [[sqlite::key]] const char *name; [[sqlite::serial]] int64_t number; };
		int main(int, char **argv) { struct cell_call *call = cell_open("shop");
			return cell_exit(call, ticket_insert(call, &(struct ticket){ .name = argv[1] })); }' >own.c
	cellc $flags -o own own.c $libs
	[ "$(sql 'PRAGMA journal_mode')" = wal ]
	./own a
	sql "INSERT INTO ticket VALUES ('b', 2)"
	./own c
	[ "$(sql 'SELECT count(DISTINCT number) FROM ticket')" = 3 ]
}

@test "health names the column that the owner has changed" {
	view "$all"
	./shop
	sql 'ALTER TABLE "Open Bill" RENAME cents TO amount'
	until_so 60 health_says "table Open Bill has no column 'cents'"
	run ! ./shop
	sql 'ALTER TABLE "Open Bill" RENAME amount TO cents'
	./shop
	until_so 60 cell -q health
}

@test "a read-only file is pulled and read" {
	cell -q retire sqlite
	chmod 444 "$(cell sqlite path shop)"
	cell -q retire sqlite
	cell -q run sqlite
	cell sqlite pull >tables.h 2>notes
	grep -q 'keyless has no primary key' notes
	cell sqlite pull shop/client | grep -q 'sqlite::unique(name)'
	echo '#include "tables.h"
		#include <stdio.h>
		[[sqlite::atomic]] static int both(struct cell_call *call, struct open_bill *bill, struct client *client)
		{ return open_bill_get(call, 1, bill) ?: client_get(call, bill->client, client); }
		int main(void) { struct cell_call *call = cell_open("shop"); struct open_bill bill; struct client client;
			int err = both(call, &bill, &client);
			if (!err) printf("%s %s", client.name, cell_status_name(open_bill_delete(call, 2)));
			return cell_exit(call, err); }' >shop.c
	cellc $flags -o shop shop.c $libs
	[ "$(./shop)" = 'ada PERMISSION_DENIED' ]
	cell health
}

@test "a cursor does not hold up its own program's writes" {
	sql 'WITH n (i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 30000)
		INSERT INTO "Open Bill" SELECT i, 0, 1, hex(zeroblob(100)), NULL FROM n'
	view "$all bool has_note; const char *note;" 'struct bill_cursor all = bill_each(call);
		row.cents = 99;
		if (!err && bill_next(&all))
			err = bill_update(call, &row);
		while (bill_next(&all));
		err = bill_end(&all) ?: err;'
	./shop
	[ "$(sql 'SELECT cents FROM "Open Bill" WHERE id = 1')" = 99 ]
}

remove() {
	cell call --timeout 60s sqlite Tables.Commit '{"id": "AAECAwQFBgcICQoLDA0ODw==",
		"tables": [{"store": "shop", "name": "bill"}], "writes": [{"kind": "DELETE", "row": "CAI="}]}'
}

@test "a commit that is sent again takes effect once" {
	view "$all"
	remove
	[ "$(rows)" = '1|1|5|first|10|1' ]
	sql 'INSERT INTO "Open Bill" VALUES (2, 0, 7, NULL, NULL)'
	cell -q retire sqlite
	remove

	cell -q retire sqlite
	replies=$(dirname "$(cell sqlite path shop)")/.replies
	sqlite3 "$replies" 'DROP TABLE written; DROP TABLE replies' ".read $CELL_TOP/tests/formats/viewed-replies-1.sql"
	run ! remove
	[[ $output == *'may or may not have it'* ]]
	[ "$(sql 'SELECT count(*) FROM "Open Bill"')" = 2 ]
}

@test "an index with another collation does not count" {
	sql 'CREATE TABLE odd (id INTEGER PRIMARY KEY, a TEXT NOT NULL COLLATE NOCASE, b TEXT NOT NULL,
		c TEXT NOT NULL, d TEXT NOT NULL, e TEXT NOT NULL COLLATE NOCASE UNIQUE);
		CREATE UNIQUE INDEX a ON odd (a COLLATE BINARY); CREATE INDEX b ON odd (b COLLATE NOCASE);
		CREATE UNIQUE INDEX c ON odd (c) WHERE id > 5; CREATE UNIQUE INDEX d ON odd (lower(d))'
	more='struct [[sqlite::table(external = true)]] odd { [[sqlite::key]] int64_t id; [[sqlite::unique]] const char *a;
		[[sqlite::index]] const char *b; [[sqlite::unique]] const char *c; [[sqlite::unique]] const char *d; };'
	run ! view "$key"
	for text in 'no unique index on (a)' '(b) has another collation' 'no unique index on (c)' 'no unique index on (d)'; do
		[[ $output == *"$text"* ]]
	done
	[ "$(cell sqlite pull odd | grep -oE '(unique|index)\(.\)')" = 'unique(e)' ]

	# An adopted table gets an index of its own, which these rows do not allow.
	sql "INSERT INTO odd VALUES (1, 'x', '', '', '1', '1'), (2, 'X', '', '', '2', '2')"
	cp "$(cell sqlite path shop)" copy.db
	cell -q sqlite adopt other copy.db
	project_enter "$dir/other" other
	echo '#include <cell/cell.h>
		struct [[sqlite::table]] odd { [[sqlite::key]] int64_t id; [[sqlite::unique]] const char *a;
			const char *b, *c, *d, *e; };' >own.c
	run ! cellc $flags -c own.c
	[[ $output == *'odd.a'* ]]
}

@test "the owner's new types and collations change no value and no range" {
	# word COLLATION TYPE: the statements that make the table
	word() {
		echo "DROP TABLE IF EXISTS word; CREATE TABLE word (a TEXT NOT NULL $1, b TEXT NOT NULL,
			n $2 NOT NULL, PRIMARY KEY (a, b));
			INSERT INTO word VALUES ('a', 'x1', 1), ('B', 'x2', 1), ('A', 'x3', 1);"
	}
	sql "$(word '' INT)"
	word 'COLLATE NOCASE' REAL >change.sql
	more='#include <stdlib.h>
		struct [[sqlite::table(external = true)]] word { [[sqlite::key]] const char *a; [[sqlite::key]] const char *b; int64_t n; };
		static void show(struct word_cursor all) { for (struct word *it; (it = word_next(&all));) printf("%s", it->a);
			printf("%s", word_end(&all) ? "!" : " "); }'
	view "$all" 'show(word_each(call));
		if (system(getenv("CHANGE")))
			return 1;
		show(word_each(call));
		show(word_each_with_prefix(call, "a", "x"));
		printf("%s", cell_status_name(word_put(call, &(struct word){ "z", "z", (1LL << 53) + 1 })));'
	CHANGE="sqlite3 -cmd '.timeout 60000' $(cell sqlite path shop) <change.sql" run -0 ./shop
	[ "$output" = 'ABa ABa a OUT_OF_RANGE' ]
}

@test "pulled structs get the database's numbers, defaults and decimals" {
	sql "CREATE TABLE note (id INTEGER PRIMARY KEY, made DATETIME NOT NULL DEFAULT CURRENT_TIMESTAMP,
		state TEXT DEFAULT \"new\", ok BOOL NOT NULL DEFAULT 1, price NUMERIC(10,2) NOT NULL DEFAULT 0.5);
		INSERT INTO note (id) VALUES (7);
		CREATE TABLE big (id INTEGER PRIMARY KEY, x NUMERIC NOT NULL); INSERT INTO big VALUES (1, 9007199254740993)"
	cell sqlite pull note big >tables.h
	echo '#include "tables.h"
		#include <stdio.h>
		[[sqlite::exec("INSERT INTO note (ok) VALUES (0), (1)")]] int more(struct cell_call *call);
		[[sqlite::atomic]] static int two(struct cell_call *call, struct note *last)
		{ return note_insert(call, &(struct note){ 0 }) ?: note_insert(call, last); }
		int main(void) { struct cell_call *call = cell_open("shop"); struct note last = { .has_ok = true };
			int err = two(call, &last) ?: more(call);
			if (!err) printf("%d %s %s", (int)last.id, last.state, cell_status_name(big_get(call, 1, &(struct big){ 0 })));
			return cell_exit(call, err); }' >shop.c
	cellc $flags -o shop shop.c $libs
	grep -q 'cell_decimal price' tables.h
	[ "$(./shop)" = '9 new DATA_LOSS' ]
	[ "$(sql "SELECT id, made > '2000', state, ok, price FROM note" | xargs)" = '7|1|new|1|0.5 8|1|new|1|0.5 9|1|new|0|0.5 10|1|new|0|0.5 11|1|new|1|0.5' ]
}

@test "cell db reads and writes an external table, and a query gets advice that fits it" {
	more='[[sqlite::query("SELECT count(*) FROM bill WHERE cents = 5")]] int n(struct cell_call *call, int64_t *ret);' run ! view "$all"
	[[ $output == *'its owner must have an index on (cents)'* ]]
	view "$all"
	printf 'id,is_default,cents,client\n2,t,9,\n' | cell db put shop/bill --csv
	[ "$(cell db get bill 2 --json | jq .cents)" = 9 ]
	run ! cell db export --sqlite all.db sqlite:shop/bill
	[[ $output == *'use: cell db scan sqlite:shop/bill --csv'* ]]
	run cell db drop -f sqlite:shop/bill
	[ "$(rows)" = '1|1|5|first|10|1 2|1|9||18|' ]
}

@test "health names each changed column of a running program, also after a backup" {
	# Only a call starts the cell, as on a node where nobody has run it.
	rm "$(dirname "$(cell sqlite path shop)")/../../deployed"
	cell -q disable sqlite
	cell -q enable sqlite
	printf '[cell]\nname = shop\nexec = build/shop\n[uses]\nsqlite = app macro\n' >shop.cell
	sql 'CREATE TABLE rate (percent DECIMAL PRIMARY KEY, name TEXT NOT NULL); INSERT INTO rate VALUES (7, '\''low'\'')'
	echo '#include <cell/cell.h>
		#include <cell/decimal.h>
		[[cell::service("shop")]];
		struct [[sqlite::table(external = true)]] client { [[sqlite::key]] int64_t id; const char *name; };
		struct [[cell::message, sqlite::crud, sqlite::table(external = true)]] rate {
			[[sqlite::key]] cell_decimal percent; const char *name; };' >main.c
	echo 'include $(shell cellc --makefile)' >Makefile
	make -s
	cell -q run .
	cell call shop list_rate '{}' | grep -q low
	file=$(cell sqlite path shop)
	cell -q backup -f node.tar
	cell ps | grep -qw sqlite
	sqlite3 -cmd '.timeout 60000' "$file" 'ALTER TABLE client RENAME name TO title; ALTER TABLE rate RENAME name TO title'
	until_so 60 health_says 'also changed: '
}

@test "dropped tells of a column that an adopted table has never declared" {
	echo '#include <cell/cell.h>
		struct [[sqlite::table, sqlite::dropped("photo")]] client { [[sqlite::key]] int64_t id; const char *name; };' >own.c
	run -0 cellc $flags -c own.c
	[[ $output == *"never had a member 'photo'"* ]]
}

@test "a build refuses a float, and warns of a key that the file would number" {
	sql 'CREATE TABLE spot (id INTEGER PRIMARY KEY, x REAL NOT NULL, box TEXT NOT NULL)'
	spot() { more="struct box { $2 side; }; struct [[sqlite::table(external = true)]] spot {
		[[sqlite::key]] int64_t id; $1 x; struct box box; };" view "$all"; }
	run ! spot float double
	[[ $output == *"the float 'x' would round"* ]]
	run ! spot double float
	[[ $output == *"the float 'side' would round"* ]]
	run -0 spot double double
	[[ $output == *"without 'id'"*'add sqlite::default(database())'* ]]
}

@test "a float reads the nearest number, writes none back rounded, and health warns" {
	sql "CREATE TABLE spot (id INTEGER PRIMARY KEY, n INT NOT NULL, x REAL NOT NULL, xs TEXT NOT NULL, box TEXT NOT NULL);
		CREATE INDEX by_x ON spot (x)"
	spot() {
		echo "#include <cell/cell.h>
			struct box { $1 side; int32_t n; };
			struct [[sqlite::table]] spot { [[sqlite::key]] int64_t id; int32_t n; [[sqlite::index]] $1 x; size_t n_xs; const $1 *xs; struct box box; };
			[[sqlite::exec(\"UPDATE spot SET x = x WHERE id = 1\")]] int touch(struct cell_call *call);
			int main(int, char **argv) { struct cell_call *call = cell_open(\"shop\"); struct spot row; int err = spot_get(call, 1, &row);
				if (err || row.x != ($1)52.520008123) return 1;
				row.n++; row.n_xs -= *argv[1] == 'l'; row.box.n += *argv[1] == 'b';
				if (*argv[1] == 'r') { row.xs = (const $1[]){ 3, 4 }; row.box.side = 5; }
				return cell_exit(call, spot_put(call, &row) ?: touch(call)); }" >own.c
		cellc $flags -o own own.c $libs
	}
	store() { sql "REPLACE INTO spot VALUES (1, 0, 52.520008123, '[0.1,2]', '{\"side\":0.123456789012}')"; }
	spot float
	store
	./own n
	for part in list box; do
		run ! ./own $part
		[[ $output == *'the write would round a stored number'* ]]
	done
	[ "$(sql 'SELECT * FROM spot')" = '1|1|52.520008123|[0.1,2]|{"side":0.123456789012}' ]
	./own replace
	run -0 cell health
	for column in x xs box; do
		[[ $output == *"column '$column' of table shop/spot; make it a double"* ]]
	done
	store
	spot double
	./own list
	[ "$(sql "SELECT x, xs ->> 0, box ->> 'side' FROM spot")" = '52.520008123|0.1|0.123456789012' ]
	run -0 cell health
	[[ $output != *'a double'* ]]
}

@test "a migration copies no rounded float, and a rounded key reaches no row" {
	spot() {
		echo "#include <cell/cell.h>
			struct [[sqlite::table]] spot { [[sqlite::key]] float id; $1 };" >own.c
		cellc $flags -c own.c
	}
	spot 'size_t n_x; const float *x; int32_t n;'
	sql "INSERT INTO spot (id, x, n) VALUES (1, '[52.520008123]', 0)"
	run ! spot 'size_t n_x; const float *x; bool has_n; int32_t n;'
	[[ $output == *"would round a stored number in 'x'"* ]]
	spot 'size_t n_x; const double *x; bool has_n; int32_t n;'
	[ "$(sql 'UPDATE spot SET id = 0.1; SELECT x ->> 0 FROM spot')" = 52.520008123 ]
	run ! cell db scan spot
	[[ $output == *"a float would round the key 'id'"* ]]
}

@test "no page goes on from a rounded float" {
	sql "CREATE TABLE spot (id INTEGER PRIMARY KEY, x REAL NOT NULL); CREATE INDEX by_x ON spot (x);
		INSERT INTO spot VALUES (1, 0.5), (2, 1), (3, 2)"
	echo '#include <cell/cell.h>
		struct [[sqlite::table]] spot { [[sqlite::key]] int64_t id; [[sqlite::index]] float x; };
		int main(void) { struct cell_call *call = cell_open("shop"); const char *token = ""; int err = 0;
			for (int i = 0; !err && i < 2; i++) {
				struct spot_cursor some = spot_by_x_between(cell_page(call, 1, token, &token), 0, 9);
				while (spot_next(&some)) {}
				err = spot_end(&some);
			}
			return cell_exit(call, err); }' >own.c
	cellc $flags -o own own.c $libs
	./own
	sql 'UPDATE spot SET x = 0.7 WHERE id = 1'
	run ! ./own
	[[ $output == *'no scan can go on from a rounded float'* ]]
}

@test "a call names the mismatch of its own table" {
	view "$all" 'struct client one; fprintf(stderr, "%s\n", cell_error(call)->text); err = client_get(call, 1, &one);'
	sql 'ALTER TABLE client RENAME name TO title; ALTER TABLE "Open Bill" RENAME cents TO pence'
	run ! ./shop
	[[ $output == *"no column 'cents'"*"no column 'name'"* ]]
}

@test "an adopted table loses no column that a trigger names" {
	own() {
		echo "#include <cell/cell.h>
			struct [[sqlite::table ${2:-}]] client { [[sqlite::key]] int64_t id; const char *name; $1 };" >own.c
		cellc $flags -c own.c
	}
	sql "CREATE TRIGGER seen AFTER UPDATE OF joined ON client BEGIN INSERT INTO keyless VALUES (1); END"
	own 'bool has_joined; const char *joined;'
	own 'bool has_since; [[sqlite::renamed(from = "joined")]] const char *since;'
	[[ $(sql .schema) == *'UPDATE OF "since"'* ]]
	run ! own '' ', sqlite::dropped("since")'
	[[ $output == *"column 'since' could break the trigger 'seen'"* ]]
	sql "DROP TRIGGER seen; CREATE TRIGGER wipe AFTER INSERT ON keyless BEGIN UPDATE client SET since = NULL; END"
	run ! own '' ', sqlite::dropped("since")'
	[[ $output == *"the trigger 'wipe'"* ]]
	sql 'DROP TRIGGER wipe'
	own '' ', sqlite::dropped("since")'
}

@test "a member that the database or the compiler has refused leaves no trace in .cell" {
	own() {
		echo "#include <cell/cell.h>
			struct [[cell::message, sqlite::table]] client { [[sqlite::key]] int64_t id; const char *name; $1 };" >own.c
		cellc $flags -c own.c
	}
	own ''
	saved=$(cat .cell/*.schema.lock .cell/generated)
	run ! own 'int32_t wrong;'
	[[ $output == *"'wrong'"* ]]
	run ! own 'bool has_typo; int32_t typo; }; int f(void) { return missing;'
	[[ $output == *missing*undeclared* ]]
	[ "$(cat .cell/*.schema.lock .cell/generated)" = "$saved" ]
	own 'bool has_stars; int32_t stars;'
	grep -q 'field stars.*3' .cell/cell.schema.lock
}

@test "a dropped column takes no check of another column along" {
	own() {
		echo "#include <cell/cell.h>
			struct [[sqlite::table ${2:-}]] span { [[sqlite::key]] int64_t id; int64_t low; $1 };" >own.c
		cellc $flags -c own.c
	}
	sql 'CREATE TABLE span (id INTEGER PRIMARY KEY, low INT NOT NULL, step INT NOT NULL CHECK (step > 0),
		high INT NOT NULL CHECK (0 < low AND low < high))'
	own 'int64_t step; int64_t high;'
	own 'int64_t high;' ', sqlite::dropped("step")'
	run ! own '' ', sqlite::dropped("high")'
	[[ $output == *"a CHECK that also names 'low'"* ]]
	sql 'ALTER TABLE span DROP high'
	own '' ', sqlite::dropped("high")'
}

@test "a random change keeps all other text of the owner's JSON, or is refused" {
	documents() { python3 "$CELL_TOP/tests/lib/owner_documents.py" sqlite "$(cell sqlite path shop)" "$1"; }
	documents fill
	cp "$CELL_TOP/tests/lib/owner_documents.h" .
	more='#include "owner_documents.h"
		struct [[sqlite::table(external = true)]] doc { [[sqlite::key, sqlite::column("_id")]] int32_t id;
			struct home home; size_t n_items; const struct item *items; };'
	view "$key"
	documents change
}

@test "a write of another column leaves the owner's JSON" {
	sql "CREATE TABLE note (id integer PRIMARY KEY, n integer NOT NULL, pos text NOT NULL);
		INSERT INTO note VALUES (1, 0, '{\"x\": 1.50, \"zip\": null}'), (2, 0, '{\"street\": \"Via\"}')"
	more='struct pos { int32_t zip; double x; };
		struct [[sqlite::table(external = true)]] note { [[sqlite::key]] int32_t id; int32_t n; struct pos pos; };
		[[sqlite::exec("UPDATE note SET n = n + 1")]] int count(struct cell_call *call);'
	view "$key" 'struct note it; err = count(call) ?: note_get(call, 1, &it); it.pos.zip = 5; err = err ?: note_put(call, &it);'
	./shop
	cell db put note id=2 n=7
	[ "$(sql 'SELECT n, pos FROM note')" = '1|{"x": 1.50, "zip": 5}
7|{"street": "Via"}' ]
}

@test "a string in the owner's JSON is no number, unless Cell writes it so" {
	sql 'CREATE TABLE site (id integer PRIMARY KEY, pos text NOT NULL)'
	more='struct pos { int32_t zip; bool on; double x; uint64_t big; };
		struct [[sqlite::table(external = true)]] site { [[sqlite::key]] int32_t id; struct pos pos; };'
	view "$key" 'struct site s; err = site_get(call, 1, &s);'
	cell db put site id=1 'pos={"x":"-Infinity","big":"18446744073709551615"}'
	[[ $(cell db get site 1 --json) == *-Infinity*18446744073709551615* ]]
	for pair in zip=00100 on=true x=1.5 big=7; do
		sql "UPDATE site SET pos = json_object('${pair%=*}', '${pair#*=}')"
		run ! ./shop
		[[ $output == *"pos.${pair%=*}: a stored string does not fit"* ]]
		run ! cell db put site id=1 'pos={"zip":101}'
		[[ $output == *"pos.${pair%=*}: a stored string does not fit"* ]]
	done
}
