#!/usr/bin/env bats
# The column types of tables that others have made.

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

# build MEMBERS [STATEMENTS [DECLARATIONS]]: the program ./shop, with the table bill
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <cell/date.h>
		#include <cell/decimal.h>
		#include <stdio.h>
		enum role { USER, ADMIN };
		struct [[postgres::table]] bill { [[postgres::key]] int64_t id; $1 };
		${3:-}
		int main(void) { struct cell_call *call = cell_open("shop"); struct bill b = { 0 }; int err = 0; (void)b; ${2:-} return cell_exit(call, err); }
	C
	cellc --start $flags -o shop shop.c $libs
}

rows() { sql 'SELECT * FROM bill ORDER BY id'; }

@test "a row of any types is read, and written back unchanged" {
	sql "CREATE EXTENSION citext; CREATE TYPE \"Role\" AS ENUM ('USER', 'ADMIN'); CREATE DOMAIN cents AS numeric(10,2);
		CREATE TABLE bill (id bigint PRIMARY KEY, total numeric NOT NULL, tax cents, due date NOT NULL,
			\"paidAt\" timestamp(3) NOT NULL, seen timestamptz(0) NOT NULL, opens time NOT NULL, span interval NOT NULL,
			ip inet NOT NULL, mail citext NOT NULL UNIQUE, role \"Role\" NOT NULL, words tsvector NOT NULL,
			rates numeric[] NOT NULL, tags text[]);
		INSERT INTO bill VALUES
		(1, 1.500, NULL, '2031-05-06', '2031-05-06 07:08:09.123', '2031-05-06 07:08:09Z', '13:45', '1 month 2 hours',
			'10.0.0.1', 'Ada@x.org', 'ADMIN', 'a b', '{1.0,NULL}', NULL),
		(2, 1e100, 7, '0001-01-01', 'epoch', 'epoch', '00:00', '-1 day', '::1/64', 'bo@x.org', 'USER', '', '{}', '[0:1]={a,b}')"
	before=$(rows)
	build 'cell_decimal total; bool has_tax; cell_decimal tax; cell_date due;
		[[postgres::timestamp(3)]] cell_time paidAt; [[postgres::timestamptz(0)]] cell_time seen;
		[[postgres::type("time")]] const char *opens; [[postgres::type("interval")]] const char *span;
		[[postgres::type("inet")]] const char *ip; [[postgres::type("citext"), postgres::unique]] const char *mail;
		[[postgres::enum("Role")]] enum role role; [[postgres::type("tsvector")]] const char *words;
		[[postgres::type("numeric[]")]] const char *rates; size_t n_tags; const char *const *tags;' '
		char total[CELL_DECIMAL_TEXT_SIZE], due[CELL_DATE_TEXT_SIZE];
		err = bill_get(call, 2, &b) ?: bill_put(call, &b) ?: bill_by_mail(call, "ada@X.org", &b) ?: bill_update(call, &b)
			?: wait(call, "1 month 02:00:00", 1);
		if (!err) printf("%s %s %s %s %s %s", cell_decimal_format(b.total, total), cell_date_format(b.due, due), b.opens, b.span, b.ip, b.rates);' \
		'[[postgres::exec("UPDATE bill SET span = $1 WHERE id = $2")]] int wait(struct cell_call *call, const char *span, int64_t id);'
	run -0 ./shop
	[ "$output" = '1.500 2031-05-06 13:45:00 1 mon 02:00:00 10.0.0.1 {1.0,NULL}' ]
	[ "$(rows)" = "$before" ]
}

@test "a decimal is never rounded, and what no member holds is refused" {
	sql "CREATE TABLE bill (id bigint PRIMARY KEY, total numeric(10,2) NOT NULL, due date NOT NULL);
		INSERT INTO bill VALUES (1, 'NaN', '2031-05-06'), (2, 1, 'infinity')"
	build 'cell_decimal total; cell_date due;' '
		for (int id = 1; id <= 2; id++)
			if (bill_get(call, id, &b)) puts(cell_error(call)->text);
		err = bill_put(call, &(struct bill){ .id = 3, .total = cell_decimal_from_units(1500, 3) })
			?: bill_put(call, &(struct bill){ .id = 4, .total = cell_decimal_from_units(1005, 3) });'
	run ! ./shop
	[[ $output == *"NaN of PostgreSQL does not fit cell_decimal"* ]]
	[[ $output == *"a date outside the years 1 to 9999"* ]]
	[[ $output == *"does not fit numeric(10,2); round it first"* ]]
	[ "$(sql 'SELECT total FROM bill WHERE id > 2')" = 1.50 ]
}

@test "a transaction does not guess how another type compares" {
	sql "CREATE EXTENSION citext"
	build '[[postgres::type("interval"), postgres::index]] const char *span; [[postgres::type("citext"), postgres::unique]] const char *mail;' \
		'err = change(call);' '
		[[postgres::atomic]] static int change(struct cell_call *call) {
			struct bill b; struct bill_cursor all;
			int err = bill_by_mail(call, "ADA", &b) ?: bill_update(call, &b) ?: bill_by_mail(call, "Ada", &b);
			if (!err && bill_by_mail(call, "ADA", &b)) puts(cell_error(call)->text);
			all = bill_by_span_from(call, "1 hour");
			while (bill_next(&all)) continue;
			if (bill_end(&all)) puts(cell_error(call)->text);
			return err;
		}'
	sql "INSERT INTO bill VALUES (1, '9 hours', 'Ada'), (2, '2 days', 'Bo')"
	run -0 ./shop
	[ "$(grep -c 'only the database can compare' <<<"$output")" = 2 ]
}

@test "a transaction does not miss its own write under another spelling" {
	sql "CREATE EXTENSION citext; CREATE TABLE person (name citext PRIMARY KEY, n bigint NOT NULL); INSERT INTO person VALUES ('Ada', 1)"
	build '[[postgres::type("citext"), postgres::unique]] const char *mail;' '
		for (int i = 0; i < 8; i++) printf("%s ", cell_status_name(change(call, i)));' '
		struct [[postgres::table]] person { [[postgres::key, postgres::type("citext")]] const char *name; int64_t n; };
		#define PERSON(name) &(struct person){ name, 2 }
		static int first(struct person_cursor all) { person_next(&all); return person_end(&all); }
		[[postgres::atomic]] static int change(struct cell_call *call, int i) {
			struct person p; struct bill b = { 1, "Bo" };
			switch (i) {
			case 0: return person_put(call, PERSON("Bo")) ?: person_get(call, "BO", &p);
			case 1: return person_put(call, PERSON("ADA")) ?: person_get(call, "Ada", &p);
			case 2: return person_put(call, PERSON("Cy")) ?: person_put(call, PERSON("CY")) ?: person_get(call, "Cy", &p);
			case 3: return person_delete(call, "ADA") ?: first(person_each(call));
			case 4: return bill_put(call, &b) ?: bill_by_mail(call, "BO", &b);
			case 5: return person_put(call, PERSON("Di")) ?: person_get(call, "Di", &p);
			case 6: return person_put(call, PERSON("Ed")) ?: person_delete(call, "ED") ?: person_insert(call, PERSON("Ed"));
			default: return person_get(call, "ADA", &p) ?: person_update(call, PERSON(p.name));
			}
		}'
	# The server answers for the adopted person. Cell has made bill.
	run -0 ./shop
	[ "$output" = 'OK OK OK OK UNIMPLEMENTED OK OK NOT_FOUND ' ]
	[ "$(sql 'SELECT * FROM person ORDER BY name' | xargs)" = 'Bo|2 Cy|2 Di|2 Ed|2' ]
}

@test "ON CONFLICT DO NOTHING skips another spelling in the same statement" {
	sql 'CREATE EXTENSION citext'
	build '[[postgres::type("citext"), postgres::unique]] const char *mail;' '
		uint64_t n = 0; err = add(call, "Ada", "ADA", &n); printf("%d", (int)n);' '
		[[postgres::exec("INSERT INTO bill VALUES (1, $1), (2, $2) ON CONFLICT DO NOTHING")]]
		int add(struct cell_call *call, const char *first, const char *second, uint64_t *ret_n);'
	[ "$(./shop) $(rows)" = '1 1|Ada' ]
}

@test "ON CONFLICT with a target skips another spelling, and no other conflict" {
	sql 'CREATE EXTENSION citext'
	build '[[postgres::type("citext"), postgres::unique]] const char *mail;' '
		uint64_t n = 0; err = add(call, "Ada", "ADA", 3, "Bo", &n); printf("%d ", (int)n);
		puts(cell_status_name(add(call, "Cy", "CY", 1, "Di", &n)));' '
		[[postgres::exec("INSERT INTO bill VALUES ($3 + 10, $1), ($3 + 10 + $3 / 3, $1), ($3 + 20, $2), ($3 * $3 + 12, $4) ON CONFLICT (mail) DO NOTHING")]]
		int add(struct cell_call *call, const char *first, const char *second, int32_t id, const char *third, uint64_t *ret_n);'
	[ "$(./shop) $(rows | xargs)" = '2 ALREADY_EXISTS 13|Ada 21|Bo' ]
}

@test "ON CONFLICT with a target skips another spelling in an external table" {
	sql 'CREATE EXTENSION citext; CREATE TABLE person (id int PRIMARY KEY, "eMail" citext NOT NULL UNIQUE)'
	build '' 'uint64_t n = 0; err = add(call, &n); printf("%d", (int)n);' '
		struct [[postgres::table(external = true)]] person { [[postgres::key]] int32_t id;
			[[postgres::column("eMail"), postgres::type("citext"), postgres::unique]] const char *mail; };
		[[postgres::exec("INSERT INTO person VALUES (1, '"'Ada'), (2, 'ADA'), (2, 'Bo'"') ON CONFLICT (mail) DO NOTHING")]]
		int add(struct cell_call *call, uint64_t *ret_n);'
	[ "$(./shop) $(sql 'TABLE person ORDER BY id' | xargs)" = '2 1|Ada 2|Bo' ]
}

@test "a commit that is reordered writes no float back rounded" {
	build '[[postgres::unique]] int32_t seat; float x; size_t n_xs; const float *xs; struct box { float side; } box;' '
		err = cell_atomically(call, swap, NULL);' '
		static int swap(struct cell_call *call, void *) {
			struct bill one, two;
			int err = bill_get(call, 1, &one) ?: bill_get(call, 2, &two);
			if (err) return err;
			one.seat = 2; two.seat = 1;
			return bill_put(call, &one) ?: bill_put(call, &two); }'
	sql "ALTER TABLE bill ALTER x TYPE float8, ALTER xs TYPE float8[];
		INSERT INTO bill SELECT n, n, 0.1, '{0.1}', '{\"side\": 52.520008123}' FROM generate_series(1, 2) AS n"
	./shop
	[ "$(rows | head -1)" = '1|2|0.1|{0.1}|{"side": 52.520008123}' ]
}

@test "a table with a key of another type is not cached" {
	run ! build '' '' 'struct [[postgres::table, postgres::outside_writes, cache::table]] slot {
		[[postgres::key, postgres::type("interval")]] const char *span; };'
	[[ $output == *"cannot be the key of a cached table"* ]]
}

@test "a statement rounds no decimal" {
	build '[[postgres::numeric(10, 2)]] cell_decimal total;' '
		cell_decimal fine = cell_decimal_from_units(1005, 3);
		err = add(call, 1, cell_decimal_from_units(101, 2));
		printf("%s ", cell_status_name(set(call, fine, 1)));
		printf("%s ", cell_status_name(scale(call, fine, 1)));
		printf("%s ", cell_status_name(add(call, 2, fine)));
		printf("%s", cell_status_name(set(call, cell_decimal_from_units(2500, 3), 1)));' '
		[[postgres::exec("UPDATE bill SET total = $1 WHERE id = $2")]] int set(struct cell_call *call, cell_decimal total, int64_t id);
		[[postgres::exec("UPDATE bill SET total = total + $1 WHERE id = $2")]] int scale(struct cell_call *call, cell_decimal by, int64_t id);
		[[postgres::exec("INSERT INTO bill (id, total) VALUES ($1, $2)")]] int add(struct cell_call *call, int64_t id, cell_decimal total);'
	run -0 ./shop
	[ "$output" = 'OUT_OF_RANGE OUT_OF_RANGE OUT_OF_RANGE OK' ]
	[ "$(rows)" = '1|2.50' ]
}

@test "the server rounds no fraction in the text of another type" {
	sql 'CREATE TABLE bill (id bigint PRIMARY KEY, opens time(1) NOT NULL, rates numeric(4,2)[] NOT NULL)'
	build '[[postgres::type("time(1) without time zone")]] const char *opens; [[postgres::type("numeric(4,2)[]")]] const char *rates;' '
		printf("%s ", cell_status_name(bill_put(call, &(struct bill){ 1, "13:45:00.25", "{}" })));
		printf("%s ", cell_status_name(bill_put(call, &(struct bill){ 2, "13:45", "{1.5,1.005}" })));
		err = bill_put(call, &(struct bill){ 3, "13:45:00.500", "{1.25}" });'
	run -0 ./shop
	[ "$output" = 'OUT_OF_RANGE OUT_OF_RANGE ' ]
	[ "$(rows)" = '3|13:45:00.5|{1.25}' ]
}

@test "health warns of an array whose bounds a list lacks, and a late time is out of range" {
	sql "CREATE TABLE bill (id bigint PRIMARY KEY, tags text[] NOT NULL, at timestamptz NOT NULL);
		INSERT INTO bill VALUES (1, '{a,b}', now()), (2, '[0:1]={a,b}', now()), (3, '{}', '294276-12-31')"
	build 'size_t n_tags; const char *const *tags; cell_time at;'
	cell db get bill 1
	[[ $(cell health 2>&1) != *'first index'* ]]
	cell db get bill 2
	[[ $(cell health 2>&1) == *"column 'tags' of table shop/bill"*'first index'* ]]
	run ! cell db get bill 3
	[[ $output == *'a time outside the years 1 to 9999'* ]]

	sql 'DROP SCHEMA cell CASCADE'
	cell -q retire postgres
	build '[[postgres::type("text[]")]] const char *tags; cell_time at;' 'err = bill_get(call, 2, &b); b.id = 4; err = err ?: bill_put(call, &b);'
	./shop
	[ "$(sql 'SELECT tags FROM bill WHERE id = 4')" = '[0:1]={a,b}' ]
}
