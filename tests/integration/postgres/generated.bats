#!/usr/bin/env bats
# Adopted tables with identity and generated columns.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
}

teardown() {
	postgres_stop
	node_stop
}

# build MEMBERS [STATEMENTS]: the program ./shop, with the table bill
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[postgres::table]] bill { $1 };
		int main(void) { struct cell_call *call = cell_open("shop"); int err = 0; ${2:-} return cell_exit(call, err); }
	C
	cellc --start $flags -o shop shop.c $libs
}

rows() { sql 'SELECT * FROM bill ORDER BY id' | xargs; }

identity='bigint GENERATED ALWAYS AS IDENTITY'

@test "each write reaches the row of its identity key, and an insert tells its numbers" {
	sql "CREATE TABLE bill (id $identity PRIMARY KEY, payer bigint NOT NULL, ticket $identity (START 11));
		INSERT INTO bill (payer) VALUES (7), (8), (9)"
	build '[[postgres::key, postgres::serial]] int64_t id; int64_t payer; [[postgres::serial]] int64_t ticket;' '
		struct bill fresh = { .payer = 5 };
		err = bill_update(call, &(struct bill){ .id = 3, .payer = 1 })
			?: bill_put(call, &(struct bill){ .id = 2, .payer = 3, .ticket = 12 }) ?: bill_insert(call, &fresh);
		printf("%d %d", (int)fresh.id, (int)fresh.ticket);'
	run -0 ./shop
	[ "$(rows)" = '1|7|11 2|3|12 3|1|13 4|5|14' ]
	[ "$output" = '4 14' ]
}

@test "an identity may be part of a key, among generated columns" {
	sql "CREATE TABLE bill (twice bigint NOT NULL GENERATED ALWAYS AS (2 * shop) STORED, id $identity,
		ticket $identity (START 11), shop bigint, PRIMARY KEY (id, shop)); INSERT INTO bill (shop) VALUES (7)"
	build 'int64_t twice; [[postgres::key]] int64_t id; int64_t ticket; [[postgres::key]] int64_t shop;' '
		struct bill first = { .id = 1, .shop = 7 }, fresh = { .shop = 8, .ticket = 11 };
		err = bill_insert(call, &fresh) ?: bill_update(call, &first) ?: bill_put(call, &first)
			?: bill_put(call, &(struct bill){ .shop = 8, .ticket = 11 });
		printf("fresh is %d\n", (int)fresh.id);'
	run ! ./shop
	[[ $output == *"fresh is 2"* ]]
	[[ $output == *"id 0"*"generates another 'id'"* ]]
	[ "$(rows)" = '14|1|11|7 16|2|12|8' ]
}

@test "a write whose computed key would be another is refused" {
	sql "CREATE TABLE bill (id bigint GENERATED ALWAYS AS (n + 1) STORED PRIMARY KEY, n bigint NOT NULL,
		cents bigint NOT NULL); INSERT INTO bill (n, cents) VALUES (1, 10), (2, 20)"
	build '[[postgres::key]] int64_t id; int64_t n; int64_t cents;' \
		'err = bill_update(call, &(struct bill){ .id = 3, .n = 2, .cents = 21 })
			?: bill_put(call, &(struct bill){ .id = 3, .n = 1, .cents = 99 });'
	run ! ./shop
	[[ $output == *"generates another 'id'"* ]]
	[ "$(rows)" = '2|1|10 3|2|21' ]
}

@test "a row that is only an identity can be updated" {
	sql "CREATE TABLE bill (id $identity PRIMARY KEY); INSERT INTO bill DEFAULT VALUES"
	build '[[postgres::key]] int64_t id;' \
		'err = bill_update(call, &(struct bill){ .id = 1 }) ?: bill_update(call, &(struct bill){ .id = 2 });'
	run ! ./shop
	[[ $output == *"no bill with id 2"* ]]
	[ "$(rows)" = 1 ]
	run ! cell db put postgres:shop/bill nothing=1
	[[ $output == *"no column 'nothing'; it has id" ]]
}

@test "a row that is only an identity can be put" {
	sql "CREATE TABLE bill (id $identity PRIMARY KEY); INSERT INTO bill DEFAULT VALUES"
	build '[[postgres::key]] int64_t id;' \
		'err = bill_put(call, &(struct bill){ .id = 1 }) ?: bill_put(call, &(struct bill){ .id = 5 });'
	./shop
	[ "$(rows)" = '1 5' ]
}

@test "a write that gives an identity another number is refused" {
	sql "CREATE TABLE bill (id bigint PRIMARY KEY, n bigint NOT NULL, ticket $identity (START 11));
		INSERT INTO bill VALUES (1, 0)"
	for serial in '' '[[postgres::serial]]'; do
		build "[[postgres::key]] int64_t id; int64_t n; $serial int64_t ticket;" '
			struct bill row;
			err = bill_get(call, 1, &row);
			row.n++;
			err = err ?: bill_update(call, &row) ?: bill_put(call, &row);
			row.n = row.ticket = 77;
			printf("%s ", cell_status_name(bill_update(call, &row)));
			printf("%s\n", cell_status_name(bill_put(call, &row)));
			puts(cell_error(call)->text);'
		run -0 ./shop
		[[ $output == 'INVALID_ARGUMENT INVALID_ARGUMENT'*"PostgreSQL generates 'ticket'"* ]]
	done
	[ "$(rows)" = '1|2|11' ]
}

@test "an insert stores the identity that it has told, and no exec sets a generated column" {
	sql "CREATE TABLE bill (id bigint PRIMARY KEY, n bigint NOT NULL, ticket $identity (START 11 INCREMENT 2),
		twice bigint NOT NULL GENERATED ALWAYS AS (2 * n) STORED)"
	cell postgres pull >tables.h
	# program EXEC: it prints the number of a new row, and runs EXEC
	program() {
		cat >shop.c <<-C
			#include "tables.h"
			#include <stdio.h>
			[[postgres::exec("$1")]] int change(struct cell_call *call);
			[[postgres::atomic]] static int add(struct cell_call *call, struct bill *row) { return bill_insert(call, row); }
			int main(int argc, char **)
			{
				struct cell_call *call = cell_open("shop");
				struct bill row = { .id = 1, .n = 3 };
				int err = argc > 1 ? add(call, &row) : 0;

				printf("%d", (int)row.ticket);
				return cell_exit(call, err ?: change(call));
			}
		C
		cellc --start $flags -o shop shop.c $libs && ./shop "${@:2}"
	}
	told=$(program 'UPDATE bill SET n = n + 1 WHERE id = 1' new)
	for statement in 'UPDATE bill SET ticket = 0 WHERE id = 1' 'UPDATE bill SET twice = twice + 1' \
		'INSERT INTO bill (id, n, twice) VALUES (2, 1, 5)'; do
		run ! program "$statement"
		[[ $output == *"PostgreSQL generates '"* ]]
	done
	[ "$(rows)" = "1|4|$told|8" ]
	program 'INSERT INTO bill (id, n, twice) VALUES (2, 1, 0)'
}

@test "an insert tells what the server has generated, and pull marks those members" {
	sql "CREATE TABLE bill (id bigint PRIMARY KEY, n bigint NOT NULL, ticket $identity (START 11),
		twice bigint NOT NULL GENERATED ALWAYS AS (2 * n) STORED)"
	run -0 cell postgres pull
	[[ $output == *'/* The server numbers ticket: '*'/* The server computes twice: '* ]]
	build '[[postgres::key]] int64_t id; int64_t n; int64_t ticket; int64_t twice;' '
		struct bill row = { .id = 1, .n = 3, .ticket = 77, .twice = 77 };
		err = bill_insert(call, &row);
		printf("%d|%d|%d|%d", (int)row.id, (int)row.n, (int)row.ticket, (int)row.twice);'
	[ "$(./shop)" = '1|3|11|6' ]
	[ "$(rows)" = '1|3|11|6' ]
}

@test "a typed 0 does not become another number" {
	sql "CREATE TABLE bill (id $identity PRIMARY KEY, n bigint NOT NULL, ticket $identity)"
	build '[[postgres::key]] int64_t id; int64_t n; [[postgres::serial]] int64_t ticket;'
	run -2 cell db put bill id=0 n=1
	[[ $output == *"another number in 'id'; declare it postgres::serial, and leave it out" ]]
	build '[[postgres::key, postgres::serial]] int64_t id; int64_t n; [[postgres::serial]] int64_t ticket;'
	run -2 cell db put bill id=0 n=1
	[[ $output == *"another number in 'id'; leave it out" ]]
	run -2 cell db put bill id=50 n=1 ticket=0
	[[ $output == *"another number in 'ticket'; leave it out" ]]
	[ -z "$(rows)" ]

	cell db put bill n=0
	sql 'INSERT INTO bill OVERRIDING SYSTEM VALUE VALUES (0, 1, 0)'
	cell db put bill id=0 n=2
	cell db put bill id=50 n=3
	[ "$(sql 'SELECT n FROM bill ORDER BY id' | xargs)" = '2 0 3' ]
	[ "$(sql 'SELECT id FROM bill WHERE n > 0 ORDER BY n' | xargs)" = '0 50' ]
}
