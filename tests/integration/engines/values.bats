#!/usr/bin/env bats
# A value in an exec has the type, the collation and the rules of its column.
# shellcheck disable=SC2016,SC2086,SC2154 # parameters of SQL; lists of words; variables of the helpers

load "$CELL_TOP/tests/lib/engine"
load statements

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	engine_stop
	node_stop
}

# upsert COLUMN VALUE: the head of a statement whose row conflicts
upsert() { echo "INSERT INTO item (id, $1) VALUES (1, $2) ON CONFLICT (id) DO"; }

own_check() {
	engine_choose "$1"
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; [[db::default(0)]] int64_t n;
		bool has_price; cell_decimal price; bool has_rate; double rate; };' >tables.h
	local max=max decimal=decimal whole='round(3.0)'
	[ "$1" != postgres ] || max=greatest decimal='' whole=3
	build <<-END
		1 | INSERT INTO item (id, price, rate) VALUES (1, '10.0', 1)
		0 | $(upsert price "'9.5'") UPDATE SET n = 1 WHERE excluded.price > item.price
		0 | $(upsert price '$1') UPDATE SET n = 1 WHERE excluded.price > item.price | cell_decimal price | cell_decimal_from_units(95, 1)
		0 | $(upsert price "'9.5'") UPDATE SET n = 1 WHERE excluded.price > '10'
		0 | $(upsert price "'9.5'") UPDATE SET n = 1 WHERE excluded.price > $decimal(\$1) | cell_decimal price | cell_decimal_from_units(10, 0)
		0 | INSERT INTO item (id, price) VALUES (1, \$1) ON CONFLICT (id) DO UPDATE SET price = excluded.price WHERE excluded.price > item.price | cell_decimal price | cell_decimal_from_units(95, 1)
		2 | INSERT INTO item (id, price) VALUES (2, \$1), (3, \$2) ON CONFLICT (id) DO UPDATE SET price = excluded.price WHERE excluded.price > item.price | cell_decimal a, cell_decimal b | cell_decimal_from_units(1, 0), cell_decimal_from_units(2, 0)
		1 | $(upsert price "'10.00'") UPDATE SET n = 0 WHERE excluded.price = item.price
		1 | $(upsert price "'10.00'") UPDATE SET n = 0 WHERE excluded.price IN ('10', '11')
		1 | $(upsert price "'9.5'") UPDATE SET n = CASE WHEN excluded.price < item.price THEN 2 ELSE 3 END
		1 | $(upsert price "'9.5'") UPDATE SET price = $max(excluded.price, item.price)
		1 | UPDATE item SET n = 0 WHERE n = 2 AND price = '10'
		1 | $(upsert price "'9.5'") UPDATE SET price = excluded.price WHERE item.price > excluded.price
		1 | $(upsert rate 3) UPDATE SET rate = excluded.rate / 2
		1 | $(upsert n "$whole") UPDATE SET n = 0 WHERE excluded.n / 2 = 1
		1 | DELETE FROM item WHERE rate = 1.5 AND price = '9.5'
	END
	counts
}

@test "excluded has the types of a table in celldb" { own_check celldb; }
@test "excluded has the types of a table that Cell made in SQLite" { own_check sqlite; }
@test "excluded has the types of a table that Cell made in PostgreSQL" { own_check postgres; }

@test "a refusal spells excluded as the statement does" {
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; cell_decimal price; };' >tables.h
	run ! build <<<"0 | $(upsert price "'1'") UPDATE SET price = price + excluded.price"
	[[ $output == *'write decimal_add(price, excluded.price) in place of price + excluded.price '* ]]
	build <<<"1 | $(upsert price "'1'") UPDATE SET price = decimal_add(price, excluded.price)"
	counts
}

@test "a column of a subquery cannot compare a decimal as text" {
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; cell_decimal price; };' >tables.h
	local head="WITH v(p) AS (VALUES ('9.5')) DELETE FROM item USING v WHERE"
	run ! build <<<"0 | $head v.p > item.price"
	[[ $output == *'v.p COLLATE decimal'* ]]
	build <<-END
		1 | INSERT INTO item VALUES (1, '10.0')
		0 | $head v.p COLLATE decimal > item.price
		0 | $head item.price < v.p
	END
	counts
}

@test "excluded has the types and collations of an external table of SQLite" {
	sqlite_use "CREATE TABLE item (id INTEGER PRIMARY KEY, n integer, name text COLLATE NOCASE, price decimal(10, 2),
		rate real, at datetime); INSERT INTO item (id, at) VALUES (1, 1600000000)"
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 0, 'b', 10, 1, 1600000000);"
	build <<-END
		same | $(upsert name "'B'") UPDATE SET n = 1 WHERE excluded.name = item.name
		same | $(upsert name "'B'") UPDATE SET n = 1 WHERE excluded.name = 'b'
		same | $(upsert name "'C'") UPDATE SET name = max(excluded.name, item.name)
		same | $(upsert name "'C'") UPDATE SET n = CASE WHEN excluded.name > name THEN 1 ELSE 2 END
		same | $(upsert price "'9.5'") UPDATE SET n = 1 WHERE excluded.price > item.price
		same | $(upsert rate 3) UPDATE SET rate = excluded.rate / 2
		same | INSERT INTO item (id, name) SELECT id, name FROM item WHERE true ON CONFLICT (id) DO UPDATE SET n = 1 WHERE excluded.name = 'B'
	END
	compare
	# sqlite3 has no decimals, and does not know that the column keeps seconds.
	sed -i 's/int64_t at;/[[sqlite::time(seconds)]] cell_time at;/' tables.h
	build <<-END
		0 | $(upsert price "'9.5'") UPDATE SET n = 1 WHERE max(excluded.price, item.price) <> item.price
		0 | $(upsert at '$1') UPDATE SET n = 1 WHERE excluded.at > item.at | cell_time at | 1600000000999999
		1 | $(upsert at '$1') UPDATE SET n = 1 WHERE excluded.at > item.at | cell_time at | 1600000001000000
	END
	counts
}

@test "excluded has the precision of an external table of PostgreSQL" {
	postgres_use 'CREATE EXTENSION citext; CREATE TABLE item (id bigint PRIMARY KEY, n integer, at timestamp(3), zoned timestamptz(0),
		price numeric(10, 2), rate real, name varchar(3), code char(3), mail citext UNIQUE, note text)'
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 0, '2020-01-01 00:00:00.123', '2020-01-01 00:00:00+00', 10, 0.1, 'abc', 'a', 'a@b', '');"
	build <<-END
		same | $(upsert at "'2020-01-01 00:00:00.1234'") UPDATE SET n = 1 WHERE excluded.at > item.at
		same | $(upsert at "'2020-01-01 00:00:00.124'") UPDATE SET n = 1 WHERE excluded.at > item.at
		same | $(upsert zoned "'2020-01-01 00:00:00.4+00'") UPDATE SET n = 1 WHERE excluded.zoned = item.zoned
		same | $(upsert price 1.5) UPDATE SET note = excluded.price::text
		same | $(upsert rate 0.1) UPDATE SET n = 1 WHERE excluded.rate = item.rate
		same | $(upsert code "'b'") UPDATE SET n = octet_length(excluded.code)
		same | $(upsert mail "upper('a@b')") UPDATE SET n = 1 WHERE excluded.mail = item.mail
		same | INSERT INTO item (id, mail) VALUES (2, upper('a@b')) ON CONFLICT (mail) DO UPDATE SET n = 1
		round it first | $(upsert price 10.004) UPDATE SET n = 1 WHERE excluded.price > item.price
		does not fit | $(upsert name "'abc  '") UPDATE SET n = length(excluded.name)
	END
	compare
}

@test "excluded has the precision of a table that Cell made in PostgreSQL" {
	engine_choose postgres
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; [[db::default(0)]] int64_t n;
		bool has_price; [[postgres::numeric(10, 2)]] cell_decimal price;
		bool has_name; [[postgres::varchar(3)]] const char *name; };' >tables.h
	build <<-END
		1 | INSERT INTO item (id, price, name) VALUES (1, 10, 'abc')
		0 | $(upsert price 10.004) UPDATE SET n = 1 WHERE excluded.price > item.price
		1 | $(upsert price 0.005) UPDATE SET price = item.price + excluded.price
		round it first | $(upsert price 0.005) UPDATE SET price = excluded.price
		1 | $(upsert name "'abc  '") UPDATE SET n = length(excluded.name)
		too long | $(upsert name "'abcd'") UPDATE SET name = lower(excluded.name)
		1 | DELETE FROM item WHERE n = 3 AND price = 10.01
	END
	counts
}

rules="id bigint NOT NULL PRIMARY KEY, n integer NOT NULL DEFAULT 5 CHECK (n >= 0), name varchar(3) NOT NULL DEFAULT 'new' CHECK (length(name) <= 3)"

nulls_check() {
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 0, 'a', 'done');"
	build <<-END
		both fail | INSERT INTO item (id, name) VALUES (2, NULL)
		both fail | INSERT INTO item (id, name) VALUES (2, \$1) | bool has_name, const char *name | false, NULL
		both fail | INSERT INTO item (id, state) VALUES (2, NULL)
		both fail | INSERT INTO item (id, n) VALUES (2, NULL)
		both fail | INSERT INTO item (id, name) SELECT 2, nullif(name, 'a') FROM item
		both fail | UPDATE item SET name = NULL
		both fail | UPDATE item SET name = \$1 WHERE id = 1 | bool has_name, const char *name | false, NULL
		both fail | UPDATE item SET state = NULL WHERE id = 1
		both fail | $(upsert n 1) UPDATE SET name = NULL
		same | INSERT INTO item (id) VALUES (2)
		same | INSERT INTO item (id, name) VALUES (2, '')
	END
	compare
}

@test "a given NULL does not take the default of PostgreSQL" {
	postgres_use "CREATE TYPE state AS ENUM ('open', 'done'); CREATE TABLE item ($rules, state state NOT NULL DEFAULT 'open')"
	nulls_check
}

@test "a given NULL does not take the default of SQLite" {
	sqlite_use "CREATE TABLE item ($rules, state text NOT NULL DEFAULT 'open')"
	nulls_check
}

proposed_check() {
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 4, 'a', 'x'), (2, 4, 'b', 'y');"
	build <<-END
		both fail | $(upsert 'code, n' "'x', -1") UPDATE SET n = item.n + excluded.n
		both fail | $(upsert 'code, n' "'x', -1") UPDATE SET n = 7 WHERE excluded.n > 0
		both fail | $(upsert 'code, n' "'x', -1") NOTHING
		both fail | $(upsert 'code, n' "'x', NULL") UPDATE SET n = 7
		both fail | $(upsert 'code, name' "'x', NULL") NOTHING
		both fail | $(upsert 'code, name' "'x', 'long'") UPDATE SET n = 7
		both fail | $(upsert n 1) UPDATE SET n = 7
		both fail | INSERT INTO item (id, code, n) VALUES (1, 'x', 1), (2, 'y', -1) ON CONFLICT (id) DO UPDATE SET n = 7
		both fail | INSERT INTO item (id, code, n) VALUES (3, 'z', 1), (3, 'z', -1) ON CONFLICT (id) DO NOTHING
		both fail | INSERT INTO item (id, code, n) VALUES (3, 'x', -1) ON CONFLICT DO NOTHING
		same | $(upsert 'code, n' "'y', 1") UPDATE SET n = item.n + excluded.n
		same | $(upsert 'code, n' "'x', 0") UPDATE SET n = item.n / excluded.n WHERE excluded.n > 0
		same | INSERT INTO item (id, code) VALUES (3, 'x'), (4, 'z') ON CONFLICT (code) DO UPDATE SET code = 'w'
		same | INSERT INTO item (id, code) VALUES (3, 'x'), (4, 'z'), (4, 'w') ON CONFLICT DO NOTHING
		same | INSERT INTO item (id, code) VALUES (3, 'z'), (3, 'x') ON CONFLICT (id) DO NOTHING
	END
	compare
	# More rows than one trial takes. Only the last is wrong.
	local many
	many="WITH RECURSIVE k(i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM k WHERE i < 3000)
		INSERT INTO item (id, code, n) SELECT i, i || '$(printf %0800d 0)',"
	many=${many//[$'\n\t']/ }
	build <<-END
		2997 | $many 1 FROM k WHERE true ON CONFLICT (id) DO NOTHING
		0 | $many 3000 - i FROM k WHERE true ON CONFLICT (id) DO NOTHING
		$1 | $many 2999 - i FROM k WHERE true ON CONFLICT (id) DO NOTHING
	END
	counts
}

@test "a row that conflicts obeys the rules of PostgreSQL" {
	postgres_use "CREATE TABLE item ($rules, code text NOT NULL UNIQUE)"
	proposed_check item_n_check
}

@test "a row that conflicts obeys the rules of SQLite" {
	sqlite_use "CREATE TABLE item ($rules, code text NOT NULL UNIQUE)"
	proposed_check 'n >= 0'
}

@test "an array does not lose its bounds" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer, tags text[])'
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 0, '[0:0]={a}');"
	build <<-END
		(value)[:] | INSERT INTO item (id, tags) VALUES (2, '[0:1]={x,y}')
		(value)[:] | UPDATE item SET tags = '[0:1]={x,y}' WHERE id = 1
		(value)[:] | UPDATE item SET tags = array_append(tags, 'b')
		same | UPDATE item SET tags = (array_append(tags, 'b'))[:]
		same | UPDATE item SET tags = '[1:2]={x,y}'
		same | UPDATE item SET n = 1
		same | $(upsert tags "'{}'") UPDATE SET n = 1
	END
	compare
}

@test "an alias needs no AS, and a refusal says what to write" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer NOT NULL)'
	fill='DELETE FROM item; INSERT INTO item VALUES (1, 3), (2, 4);'
	run ! build <<<'0 | UPDATE item SET n = n * 1.5'
	[[ $output == *'the value for item.n is numeric: write CAST(value AS integer)'* ]]
	run ! build <<<'0 | WITH d AS (DELETE FROM item RETURNING id) INSERT INTO item SELECT id + 5, 0 FROM d'
	[[ $output == *'a WITH of an exec cannot write'* ]]
	build <<-END
		same | UPDATE item SET n = CAST(n * 1.5 AS integer)
		same | UPDATE item i SET n = i.n + 1 WHERE i.id = 1
		same | UPDATE item i SET n = k.n FROM item k WHERE k.id = i.id + 1
		same | DELETE FROM item i WHERE i.id = 1
		same | DELETE FROM item USING item k WHERE k.id = item.id + 1
		same | DELETE FROM item i
	END
	compare
}

@test "a default of SQLite that does not fit its member names the way out" {
	sqlite_use "CREATE TABLE item (id INTEGER PRIMARY KEY, at datetime NOT NULL DEFAULT CURRENT_TIMESTAMP);
		INSERT INTO item VALUES (1, 1600000000000)"
	cat >insert.c <<-END
		#include <cell/cell.h>
		#include "tables.h"
		int main(void) { struct cell_call *call = cell_open("shop"); return cell_exit(call, item_insert(call, &(struct item){ .id = 2 })); }
	END
	cellc --start $flags -o insert insert.c $libs
	run ! ./insert
	[[ $output == *'give the member a value, or make it a cell_time with sqlite::time and default(now())'* ]]
	sed -i '/has_at/d; s/\[\[.*int64_t at;/[[sqlite::time(milliseconds), sqlite::default(now())]] cell_time at;/' tables.h
	cellc --start $flags -o insert insert.c $libs
	./insert
	[ "$(plain 'SELECT at > 1600000000000 AND typeof(at) = typeof(1) FROM item WHERE id = 2')" = 1 ]
}

float_check() {
	engine_choose "$1"
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; [[db::default(0)]] int64_t n;
		bool has_rate; float rate; };' >tables.h
	build <<-END
		2 | INSERT INTO item (id, rate) VALUES (1, 0.1), (2, 16777216)
		1 | $(upsert rate 0.1) UPDATE SET n = 1 WHERE excluded.rate = item.rate
		0 | $(upsert rate 0.1) UPDATE SET n = 1 WHERE excluded.rate < item.rate
		0 | INSERT INTO item (id, rate) VALUES (2, 16777217.0) ON CONFLICT (id) DO UPDATE SET n = 1 WHERE excluded.rate > item.rate
		1 | $(upsert rate NULL) UPDATE SET n = 1 WHERE excluded.rate IS NULL
		1 | $(upsert rate 3) UPDATE SET rate = excluded.rate / 2
		1 | DELETE FROM item WHERE rate = 1.5
	END
	counts
}

@test "excluded is a float in celldb" { float_check celldb; }
@test "excluded is a float in SQLite" { float_check sqlite; }
@test "excluded is a float in PostgreSQL" { float_check postgres; }

@test "excluded has the precision of an array" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer, names varchar(3)[], prices numeric(10, 2)[], times timestamp(3)[])'
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 0, '{abc}', '{10}', '{2020-01-01 00:00:00.123}');"
	cat >tables.h <<-END
		struct [[postgres::table(external = true)]] item { [[postgres::key]] int64_t id; bool has_n; int32_t n;
			size_t n_names; const char *const *names; size_t n_times; const cell_time *times;
			bool has_prices; [[postgres::type("numeric(10,2)[]")]] const char *prices; };
	END
	build <<-END
		same | $(upsert times "'{2020-01-01 00:00:00.1234}'") UPDATE SET n = 1 WHERE excluded.times = item.times
		same | $(upsert times "'{2020-01-01 00:00:00.124}'") UPDATE SET n = 1 WHERE excluded.times = item.times
		same | $(upsert times "'{2020-01-01 00:00:00.1234,1960-01-01}'") UPDATE SET n = length(excluded.times::text)
		same | $(upsert times "'{}'") UPDATE SET n = cardinality(excluded.times)
		same | $(upsert times NULL) UPDATE SET n = cardinality(excluded.times)
		same | $(upsert prices "'{1.5}'") UPDATE SET n = length(excluded.prices::text)
		round it first | $(upsert prices "'{10.004}'") UPDATE SET n = 1 WHERE excluded.prices = item.prices
		does not fit | $(upsert names "ARRAY['abc  ']") UPDATE SET n = length(excluded.names[1])
		both fail | $(upsert names "ARRAY['abcd']") UPDATE SET n = length(excluded.names[1])
	END
	compare
}

@test "excluded has the length of an array in a table that Cell made" {
	engine_choose postgres
	engine_start
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; [[db::default(0)]] int64_t n;
		size_t n_names; [[postgres::varchar(3)]] const char *const *names; };' >tables.h
	build <<-END
		1 | INSERT INTO item (id, names) VALUES (1, '{abc}')
		1 | $(upsert names "ARRAY['abc  ']") UPDATE SET n = length(excluded.names[1])
		too long | $(upsert names "ARRAY['abcd']") UPDATE SET names = excluded.names || item.names
		1 | DELETE FROM item WHERE n = 3
	END
	counts
}

@test "each kind of write rounds a time down" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, at timestamp(3), zoned timestamptz(0), seen timestamp)'
	local late="'2024-01-01 00:00:00.9996'" start="'2024-01-01 00:00:00'"
	plain "INSERT INTO item (id, at) SELECT i, $start FROM generate_series(1, 4) i"
	build <<-END
		1 | INSERT INTO item (id, at) VALUES (5, $late)
		1 | INSERT INTO item (id, at) SELECT 6, $late::timestamp
		1 | INSERT INTO item (id, at) VALUES (7, \$1) | cell_time at | 1704067200999600
		1 | UPDATE item SET at = at + interval '0.9996 s' WHERE id = 2
		1 | UPDATE item SET at = $late WHERE id = 3
		1 | INSERT INTO item (id, at) VALUES (4, $late) ON CONFLICT (id) DO UPDATE SET at = excluded.at
		1 | $(upsert at "$late") UPDATE SET at = greatest(excluded.at, item.at), seen = excluded.at
		7 | UPDATE item SET zoned = '2024-01-01 00:00:00.9996+00'
	END
	counts
	cat >put.c <<-END
		#include <cell/cell.h>
		#include "tables.h"
		int main(void) { struct cell_call *call = cell_open("shop"); cell_time at = 1704067200999600;
			return cell_exit(call, item_put(call, &(struct item){ .id = 8, .has_at = true, .at = at, .has_zoned = true, .zoned = at })); }
	END
	cellc --start $flags -o put put.c $libs
	./put
	[ "$(plain "SELECT count(*), count(seen) FROM item WHERE at = '2024-01-01 00:00:00.999' AND zoned = '2024-01-01 00:00:00+00'
		AND coalesce(seen, at) = at")" = '8|1' ]
}

@test "a given NULL takes no number of PostgreSQL" {
	postgres_use 'CREATE TABLE item (id bigserial PRIMARY KEY, n integer, place integer GENERATED BY DEFAULT AS IDENTITY)'
	fill='TRUNCATE item RESTART IDENTITY;'
	flags+=' -Wno-error' # the keyword NULL gets a warning
	build <<-END
		item.id may not be NULL | INSERT INTO item (id, n) VALUES (NULL, 1)
		both fail | INSERT INTO item (id, n) VALUES (\$1, 1) | bool has_id, int64_t id | false, 0
		both fail | INSERT INTO item (id, n) VALUES (NULL, 1) ON CONFLICT (id) DO NOTHING
		both fail | INSERT INTO item (id, place) VALUES (1, NULL)
		same | INSERT INTO item (id, n) VALUES (DEFAULT, 1)
	END
	compare
}

@test "a given NULL takes a rowid of SQLite" {
	sqlite_use 'CREATE TABLE item (id INTEGER PRIMARY KEY AUTOINCREMENT, n integer)'
	fill='DELETE FROM item;'
	build <<<'1 | INSERT INTO item (id, n) VALUES (NULL, 1)'
	counts
}

# amid_build STATEMENT: "./amid N" runs it with N in a transaction, and says whether it passed.
# "./amid N x" does so amid a swap of unique values.
amid_build() {
	sed "$to_engine" >amid.c <<-END
		#include <cell/cell.h>
		#include <stdio.h>
		#include <stdlib.h>
		#include "tables.h"
		struct [[db::table]] seat { [[db::key]] int64_t id; [[db::unique]] int64_t place; };
		[[db::exec("$1")]] int item_add(struct cell_call *call, int32_t n);
		static int seat(struct cell_call *call, int id, int place) { return seat_put(call, &(struct seat){ .id = id, .place = place }); }
		[[db::atomic]] int amid(struct cell_call *call, int32_t n, bool swaps) {
			int err = seat(call, 1, swaps ? 2 : 1) ?: item_add(call, n);
			if (!err) puts("passed");
			return err ?: seat(call, 2, swaps ? 1 : 2); }
		int main(int argc, char **argv) { struct cell_call *call = cell_open("shop");
			return cell_exit(call, seat(call, 2, 2) ?: amid(call, atoi(argv[1]), argc > 2)); }
	END
	cellc --start $flags -o amid amid.c $libs
}

amid_check() {
	plain "INSERT INTO item VALUES (1, 4, 'a')"
	amid_build "$(upsert n '$1') UPDATE SET n = item.n + excluded.n"
	run ! ./amid -1
	[[ $output == *"$1"* ]]
	run ! ./amid -1 x
	[[ $output == *'seat with id 1'* && $output != *passed* ]]
	./amid 1
	[ "$(plain 'SELECT n FROM item')" = 5 ]
	# The check of the second row fails for the first.
	amid_build 'INSERT INTO item (id, n) VALUES (2, $1), (2, -2) ON CONFLICT (id) DO NOTHING'
	run ! ./amid -1
	[[ $output == *"$1"* && $output != *passed* ]]
}

@test "a broken rule does not hide the checks of PostgreSQL" {
	postgres_use "CREATE TABLE item ($rules)"
	amid_check item_n_check
}

@test "a broken rule does not hide the checks of SQLite" {
	sqlite_use "CREATE TABLE item ($rules)"
	echo 'struct [[sqlite::table]] item { [[sqlite::key]] int64_t id; [[sqlite::default(5)]] int64_t n;
		[[sqlite::default("new")]] const char *name; };' >tables.h
	amid_check 'n >= 0'
}

@test "ON CONFLICT meets an index with NULLS NOT DISTINCT" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer, code integer UNIQUE NULLS NOT DISTINCT, other integer UNIQUE)'
	fill='DELETE FROM item; INSERT INTO item VALUES (1, 0, NULL, NULL);'
	local statement='INSERT INTO item (id, n, code) VALUES (2, $1, NULL) ON CONFLICT (code) DO UPDATE SET n = 1'
	build <<-END
		same | INSERT INTO item (id, code) VALUES (2, NULL), (3, 3) ON CONFLICT (code) DO NOTHING
		same | INSERT INTO item (id, code) VALUES (2, NULL), (3, 3) ON CONFLICT DO NOTHING
		same | INSERT INTO item (id, code, other) VALUES (2, 2, NULL), (3, 3, NULL) ON CONFLICT (other) DO NOTHING
		same | INSERT INTO item (id, code, other) VALUES (2, 2, NULL) ON CONFLICT (other) DO UPDATE SET n = 1
		NULLS NOT DISTINCT | $statement | int32_t n | 1
	END
	compare
	amid_build "$statement"
	run ! ./amid 1
	[[ $output == *'NULLS NOT DISTINCT'* ]]
}

# returned: each line of the input is a statement that returns one text. It needs `plain` and $fill.
returned() {
	local statement want got number=0 status=0
	cat >lines
	awk '
		BEGIN { print "#include <cell/cell.h>\n#include <cell/decimal.h>\n#include <stdio.h>\n#include <stdlib.h>\n#include \"tables.h\"" }
		{
			printf "[[db::exec(\"%s\", full_scan = true)]] int s%d(struct cell_call *call, const char **ret);\n", $0, NR
			cases = cases "if (line == " NR ") err = s" NR "(call, &text);\n"
		}
		END {
			print "int main(int, char **argv) { struct cell_call *call = cell_open(\"shop\"); const char *text; int err = 0, line = atoi(argv[1]);"
			print cases "if (!err) puts(text);\nreturn cell_exit(call, err); }"
		}' lines | sed "$to_engine" >shop.c
	cellc --start $flags -o shop shop.c $libs
	while read -r statement; do
		number=$((number + 1))
		want=$(plain "$fill $statement")
		plain "$fill"
		got=$(./shop $number 2>&1) || true
		if [[ $want && $got == "$want" ]]; then continue; fi
		echo "$statement: $got <> $want"
		status=1
	done <lines
	return $status
}

@test "RETURNING computes as PostgreSQL does" {
	postgres_use 'CREATE EXTENSION citext; CREATE TABLE item (id bigint PRIMARY KEY, price numeric(10, 2), mail citext, at timestamp(3), zoned timestamptz)'
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 10, 'a@b', '2020-01-01 00:00:00.123', '2020-01-01 00:00:00+00');"
	returned <<-END
		UPDATE item SET price = 9.5 RETURNING concat_ws(' ', price, price * 3, price / 3, price < 10)
		$(upsert price 1.5) UPDATE SET price = item.price + excluded.price RETURNING price::text
		INSERT INTO item (id, price, mail) VALUES (2, 3, 'X@y') RETURNING concat_ws(' ', price, mail, mail = 'x@Y')
		UPDATE item SET at = '2021-01-01 00:00:00.1234' RETURNING concat_ws(' ', at, at + interval '1 month', at - zoned, extract(epoch FROM at))
		UPDATE item SET zoned = '2021-06-01 12:00:00+02' RETURNING concat_ws(' ', zoned, zoned::date, date_trunc('day', zoned))
		DELETE FROM item RETURNING concat_ws(' ', price, mail = 'A@B', at)
	END
}

@test "RETURNING computes as SQLite does" {
	sqlite_use "CREATE TABLE item (id INTEGER PRIMARY KEY, price decimal(10, 2), name text COLLATE NOCASE, at datetime, day date);
		INSERT INTO item VALUES (1, 10, 'b', '2020-01-01 00:00:00', '2020-01-01')"
	fill="DELETE FROM item; INSERT INTO item VALUES (1, 10, 'b', '2020-01-01 00:00:00', '2020-01-01');"
	returned <<-END
		UPDATE item SET price = '9.5' RETURNING printf('%s %d %d', CAST(price AS text), price < 10, price = '9.50')
		$(upsert price "'1.5'") UPDATE SET price = excluded.price RETURNING CAST(price AS text)
		INSERT INTO item (id, price) VALUES (2, '3.00') RETURNING printf('%s %d', CAST(price AS text), price > 20)
		UPDATE item SET day = '2021-02-28' RETURNING printf('%s %s %d', date(day, '+1 day'), datetime(at, '+1 hour'), day > '2021-01-01')
		UPDATE item SET at = '2021-01-01 10:00:00' RETURNING printf('%s %s', at, strftime('%H', at))
		DELETE FROM item RETURNING printf('%s %s', CAST(price AS text), at)
	END
	# sqlite3 3.40 forgets a collation in RETURNING. So its SELECT gives the right result.
	plain() { sqlite3 -bail -cmd '.timeout 60000' "$file" "$(sed 's/ RETURNING \(.*\)/; SELECT \1 FROM item ORDER BY id DESC LIMIT 1/' <<<"$1")"; }
	returned <<-END
		UPDATE item SET name = 'C' RETURNING printf('%s %d %d %s', name, name = 'c', name > 'b', max(name, 'a'))
		INSERT INTO item (id, name) VALUES (2, 'X') RETURNING printf('%d %d', name = 'x', name IN ('x', 'y'))
	END
}

@test "an upsert reports its error while a child waits for its parent" {
	postgres_use "CREATE TABLE item ($rules); INSERT INTO item VALUES (1, 4, 'a')"
	cat >orphan.c <<-END
		#include <cell/cell.h>
		#include <stdlib.h>
		#include "tables.h"
		struct [[postgres::table]] parent { [[postgres::key]] int64_t id; };
		struct [[postgres::table]] child { [[postgres::key]] int64_t id; [[postgres::ref("parent")]] int64_t parent; };
		[[postgres::exec("$(upsert n '$1') NOTHING")]] int item_add(struct cell_call *call, int32_t n);
		int main(int, char **argv) { struct cell_call *call = cell_open("shop");
			int err = cell_txn_begin(call) ?: child_put(call, &(struct child){ .id = 1, .parent = 2 })
				?: item_add(call, atoi(argv[1])) ?: parent_put(call, &(struct parent){ .id = 2 });
			return cell_exit(call, cell_txn_end(call, err)); }
	END
	cellc --start $flags -o orphan orphan.c $libs
	run ! ./orphan -1
	[[ $output == *item_n_check* ]]
	./orphan 1
}

# names_column STATEMENT COLUMN: the build refuses it, and speaks of no construct that it lacks
names_column() {
	run ! build <<<"0 | $1"
	[[ $output == *"the value for item.$2 does not have the type of that column"* ]]
	[[ $output != *'cannot be matched'* && $output != *'could not convert'* ]]
}

@test "a value of the wrong type is refused with the name of its column" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer, doc jsonb)'
	names_column 'INSERT INTO item (id, n) VALUES (1, true)' n
	names_column "INSERT INTO item (n, id) VALUES (1, 2), (3, CAST('2020-01-01' AS date))" id
	names_column "INSERT INTO item VALUES (1, 2, CAST('{}' AS json))" doc
	names_column 'INSERT INTO item (id, n) VALUES (1, coalesce(true, false))' n
	names_column 'INSERT INTO item (id, n) SELECT DISTINCT id + 1, n > 1 FROM item' n
	names_column "$(upsert n true) NOTHING" n
	names_column "$(upsert n 1) UPDATE SET n = excluded.n > 1" n
	names_column 'UPDATE item SET n = true' n
	run ! build <<<'0 | INSERT INTO item (id, n) SELECT * FROM (SELECT 1, true) AS t'
	[[ $output == *'does not have the type of its column; write each value'* ]]
}

@test "a wrong type within a value keeps the message of PostgreSQL" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n integer)'
	run ! build <<<'0 | INSERT INTO item VALUES (1, coalesce(1, true))'
	[[ $output == *'COALESCE types integer and boolean'* ]]
	run ! build <<<'0 | INSERT INTO item VALUES (1, 5 AND true)'
	[[ $output == *'argument of AND'* ]]
	run ! build <<<'0 | INSERT INTO item SELECT 1, 2 UNION SELECT 2, true'
	[[ $output == *'UNION types integer and boolean'* ]]
}
