#!/usr/bin/env bats
# An external table is only viewed, and checked against the live catalog.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
	sql 'CREATE SCHEMA "Sales"; CREATE SEQUENCE numbers START 10;
		CREATE TABLE "Sales"."Open Bill" (id int PRIMARY KEY DEFAULT nextval('\''numbers'\''),
			"default" boolean NOT NULL, cents int NOT NULL, note text DEFAULT '\''none'\'',
			twice int NOT NULL GENERATED ALWAYS AS (2 * cents) STORED);
		INSERT INTO "Sales"."Open Bill" VALUES (1, true, 5, '\''first'\''), (2, false, 7, NULL)'
}

teardown() {
	[ -z "${locker:-}" ] || wait "$locker" || true
	postgres_stop
	node_stop
}

bill='"Sales"."Open Bill"'
key='[[postgres::key, postgres::serial]] int64_t id;'
all="$key"' [[postgres::column("default")]] bool is_default; int32_t cents; int32_t twice;'

# build MEMBERS [BODY [ATTRIBUTES]]: BODY has call, row and err
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		#include <stdlib.h>
		#include <string.h>
		struct [[postgres::table(name = "Open Bill", schema = "Sales", external = true) ${3:-}]] bill { $1 };
		${functions:-}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			struct bill row = { 0 };
			int err = bill_get(call, 1, &row);

			${2:-}
			return cell_exit(call, err);
		}
	C
	cellc --start $flags -o shop shop.c $libs
}

rows() { sql "SELECT * FROM $bill ORDER BY id" | xargs; }
schema() { "$PG_BIN/pg_dump" -s -N cell | grep -v '^\\'; }
health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

@test "a struct with some of the columns reads and writes, and leaves no trace" {
	before=$(schema)
	build "$all" 'row.cents++;
		err = err ?: bill_update(call, &row);
		row.id = 0;
		err = err ?: bill_insert(call, &row) ?: bill_get(call, row.id, &row);
		printf("%d %d\n", (int)row.id, row.twice);
		row.id = 2;
		err = err ?: bill_put(call, &row);'
	[ "$(./shop)" = '10 12' ]
	[ "$(rows)" = '1|t|6|first|12 2|t|6||12 10|t|6|none|12' ]

	# Without the required column, all but an insert works.
	run -0 build "$key int32_t cents;" 'row.cents = 9; err = err ?: bill_put(call, &row);'
	[[ $output == *"inserts into table Sales.Open Bill fail: its column 'default'"* ]]
	./shop
	[ "$(rows)" = '1|t|9|first|18 2|t|6||12 10|t|6|none|12' ]
	cell health
	cell postgres | grep 'Sales.Open Bill  *shop  *external  *2$'
	[ "$(schema)" = "$before" ]
	[ "$(sql 'SELECT (SELECT count(*) FROM cell.tables), count(*) FROM cell.changes')" = '0|0' ]
}

@test "the build refuses what the table lacks, and what would alter it" {
	before=$(schema)
	run ! build "$key int32_t gone; const char *note; bool cents;"
	[[ $output == *"has no column 'gone'"*"'note' of table Sales.Open Bill may be NULL"*"'cents' of table Sales.Open Bill is integer"* ]]
	run ! build "$key [[postgres::index]] int32_t cents; [[postgres::unique, postgres::ref(\"bill\")]] int64_t twice;"
	[[ $output == *'no index on (cents)'*'no unique index on (twice)'*'no foreign key to bill'* ]]
	run ! build "$key [[postgres::serial]] int32_t cents;"
	[[ $output == *"does not number its column 'cents'"* ]]
	run ! build "$key [[postgres::expires]] int64_t cents;" '' ', postgres::outside_writes'
	[[ $output == *'that needs triggers'*'only its owner decides when rows go'* ]]
	run ! build "$key [[search::text]] const char *note;" '' ', search::index'
	[[ $output == *"'bill' is external, so it has no triggers"* ]]
	build "$all" 'struct bill_change_cursor changes = bill_watch(call, UINT64_MAX);
		err = bill_change_next(&changes) ? 0 : bill_change_end(&changes);'
	run ! ./shop
	[[ $output == *"'bill' is external, so it has no triggers"* ]]
	[ "$(schema)" = "$before" ]
}

@test "a program that was started by hand gets no NULL as a zero, and health says why" {
	build "$all" 'err = err ?: system("$PSQL -X -f change.sql") ?: bill_get(call, 2, &row);'
	echo "ALTER TABLE $bill ALTER \"default\" DROP NOT NULL; UPDATE $bill SET \"default\" = NULL" >change.sql
	PSQL=$PG_BIN/psql run ! ./shop
	[[ $output == *"'default'"*NULL* ]]
	until_so 60 health_says "column 'default' of table Sales.Open Bill may be NULL"
	run ! ./shop
	[[ $output == *'provisioning'*"column 'default' of table Sales.Open Bill may be NULL"* ]]
}

@test "an exec writes an external table, and the table of another program is not external" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, size int NOT NULL, price numeric(4,2) NOT NULL); INSERT INTO item VALUES (1, 2, 3)'
	functions='struct [[postgres::table(external = true)]] item { [[postgres::key]] int64_t id; int32_t size; };
		struct [[postgres::table]] own { [[postgres::key]] int64_t id; };
		[[postgres::exec("UPDATE item SET size = size + 1 WHERE id = 1")]] int grow(struct cell_call *call);'
	build "$all" 'err = err ?: grow(call);'
	./shop
	[ "$(sql 'TABLE item')" = '1|3|3.00' ]

	project_enter "$dir/other" other
	functions='struct [[postgres::table(external = true)]] own { [[postgres::key]] int64_t id; };'
	run ! build "$all"
	[[ $output == *"table public.own belongs to program 'shop'"* ]]
}

@test "an exec has the names of the struct" {
	functions='[[postgres::exec("UPDATE bill SET is_default = NOT is_default WHERE cents = $1 RETURNING is_default")]]
		int flip(struct cell_call *call, int32_t cents, bool *ret);
		[[postgres::exec("INSERT INTO bill AS b (id, is_default, cents, twice) VALUES ($1, true, 3, 0) "
			"ON CONFLICT (id) DO UPDATE SET cents = b.cents + excluded.cents")]] int add(struct cell_call *call, int32_t id);
		[[postgres::exec("DELETE FROM bill WHERE bill.is_default AND cents = 5")]] int wipe(struct cell_call *call);'
	build "${all/int64_t/int32_t}" 'bool is = false;
		err = err ?: flip(call, 7, &is) ?: add(call, 2) ?: add(call, 3) ?: wipe(call);
		printf("%d\n", is);'
	[ "$(./shop)" = 1 ]
	[ "$(rows)" = '2|t|10||20 3|t|3|none|6' ]
}

@test "an index that no scan can use is not the declared one" {
	note="$key"' bool has_note; [[postgres::index]] const char *note;'
	sql "CREATE INDEX ON $bill (note) WHERE id > 1"
	run ! sql "CREATE UNIQUE INDEX CONCURRENTLY ON $bill (note, (1 / (id - 1)))"
	run ! build "$note"
	[[ $output == *'no index on (note)'* ]]
	sql "CREATE INDEX ON $bill (note COLLATE \"en-x-icu\"); CREATE INDEX ON $bill (note text_pattern_ops)"
	run ! build "$note"
	[[ $output == *'the index of table Sales.Open Bill on (note) has another collation or operator class'* ]]
	run -0 cell postgres pull
	[[ $output != *'::index'* ]]
	sql "CREATE INDEX plain ON $bill (note)"
	cell postgres pull | grep ::index
	build "$note"

	# A program that is built already still starts.
	sql 'DROP INDEX "Sales".plain'
	rm -r "$PG_STATE/external"
	cell -q retire postgres
	cell -q run postgres
	./shop
}

@test "a write is not rounded or cut after the owner has narrowed its column" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, price numeric(6,3) NOT NULL, code varchar(9) NOT NULL,
		at timestamptz NOT NULL, rates numeric(6,3)[] NOT NULL)'
	functions='struct [[postgres::table(external = true)]] item { [[postgres::key]] int64_t id; cell_decimal price;
			const char *code; cell_time at; [[postgres::type("numeric(6,3)[]")]] const char *rates; };
		static void narrow(struct cell_call *call, const char *change)
		{
			struct item it = { 1, cell_decimal_from_units(1005, 3), "abc  ", 1500, "{1.005}" };
			const int before = item_put(call, &it);

			setenv("CHANGE", change, 1);
			if (system("sh alter.sh $CHANGE"))
				exit(1);
			/* A prepared statement would fail, so this is another one. */
			printf("%s %s", cell_status_name(before), cell_status_name(item_insert(call, &it)));
		}'
	build "$all" 'narrow(call, getenv("NARROW"));'
	echo "$PG_BIN/psql"' -Xqc "DELETE FROM item; ALTER TABLE item ALTER $1 TYPE $2"' >alter.sh
	for case in 'price numeric(6,2) numeric(6,3)' 'code varchar(4) varchar(9)' \
		'at timestamptz(3) timestamptz' 'rates numeric(6,2)[] numeric(6,3)[]'; do
		read -r column narrow wide <<<"$case"
		run -0 env NARROW="$column $narrow" ./shop
		# A member that names its type no longer fits the column.
		[[ $column == rates ]] && refusal=FAILED_PRECONDITION || refusal=OUT_OF_RANGE
		[[ $column != at ]] || refusal=OK
		[ "$column: $output" = "$column: OK $refusal" ]
		[[ $column != at ]] || [ "$(sql 'SELECT extract(microseconds FROM at) FROM item')" = 1000 ]
		sh alter.sh "$column" "$wide"
		cell -q retire postgres
		cell -q run postgres
	done
}

@test "a user who may only read can pull, build and read" {
	sql "CREATE ROLE guest LOGIN; GRANT USAGE ON SCHEMA \"Sales\" TO guest; GRANT SELECT ON $bill TO guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	run -0 cell postgres pull
	[[ $output == *'postgres::column("default")]] bool default_;'* ]]
	functions='[[postgres::query("SELECT sum(cents) FROM \"Sales\".\"Open Bill\"")]] int total(struct cell_call *call, int64_t *ret);
		[[postgres::atomic]] static int both(struct cell_call *call, struct bill *row) { return bill_get(call, 1, row) ?: bill_get(call, 2, row); }'
	build "$all" 'int64_t sum = 0;
		err = err ?: both(call, &row) ?: total(call, &sum);
		printf("%d %d %s\n", row.cents, (int)sum, cell_status_name(bill_update(call, &row)));'
	[ "$(./shop)" = '7 12 PERMISSION_DENIED' ]
	cell health
	[ "$(sql "SELECT to_regnamespace('cell') IS NULL")" = t ]

	# As on a node where the program was not built.
	cell -q retire postgres
	rm -r "$PG_STATE/external"
	cell -q run postgres
	[ "$(./shop)" = '7 12 PERMISSION_DENIED' ]

	# The owner of a schema that is ready for it need not create one.
	sql "CREATE SCHEMA cell AUTHORIZATION guest; GRANT UPDATE ON $bill TO guest"
	[ "$(./shop)" = '7 12 OK' ]
}

is_locked() { ! sql "SELECT FROM $bill WHERE id = 2 FOR UPDATE NOWAIT" 2>/dev/null; }
has_waiter() { [ "$(sql 'SELECT count(*) FROM pg_locks WHERE NOT granted')" = 1 ]; }

# Each side empties its own row only if the other one has something.
@test "a transaction does not miss a writer that is not serializable" {
	functions='[[postgres::atomic]] static int empty(struct cell_call *call)
	{
		struct bill other, own;
		int err = bill_get(call, 1, &other) ?: bill_get(call, 2, &own);

		own.cents = 0;
		return err || !other.cents ? err : bill_update(call, &own);
	}'
	build "$all" 'err = empty(call);'
	{
		echo "BEGIN; SELECT cents FROM $bill WHERE id = 2 FOR UPDATE;"
		until_so 60 has_waiter
		echo "UPDATE $bill SET cents = 0 WHERE id = 1; COMMIT;"
	} 3>&- | "$PG_BIN/psql" -X -q 3>&- &
	locker=$!
	until_so 60 is_locked
	./shop
	[ "$(sql "SELECT cents FROM $bill ORDER BY id" | xargs)" = '0 7' ]
}

# Each side locks the bill, and takes a seat if none is taken.
@test "a transaction does not miss a row that such a writer adds" {
	sql 'CREATE TABLE seat (id bigint PRIMARY KEY)'
	functions='struct [[postgres::table(external = true)]] seat { [[postgres::key]] int64_t id; };
	[[postgres::query("SELECT count(*) FROM seat", atomic = true)]] int ask(struct cell_call *call, uint64_t *ret);
	[[postgres::atomic]] static int take(struct cell_call *call, struct bill *row, const char *how)
	{
		uint64_t n = 0;
		int err = !strcmp(how, "late") ? bill_update(call, row) : 0;

		if (!strcmp(how, "get"))
			n = seat_get(call, 1, &(struct seat){ 0 }) != CELL_NOT_FOUND;
		else
			err = err ?: !strcmp(how, "count") ? seat_count(call, &n) : ask(call, &n);
		return err || n ? err : bill_update(call, row) ?: seat_insert(call, &(struct seat){ 2 });
	}'
	build "$all" 'err = bill_get(call, 2, &row) ?: take(call, &row, getenv("HOW"));'
	for how in count get query; do
		sql 'DELETE FROM seat'
		{
			echo "BEGIN; SELECT cents FROM $bill WHERE id = 2 FOR UPDATE;"
			until_so 60 has_waiter
			echo "INSERT INTO seat VALUES (1); COMMIT;"
		} 3>&- | "$PG_BIN/psql" -X -q 3>&- &
		locker=$!
		until_so 60 is_locked
		HOW=$how ./shop
		wait "$locker"
		[ "$how $(sql 'TABLE seat' | xargs)" = "$how 1" ]
	done
	sql 'DELETE FROM seat'
	HOW=late ./shop
	[ "$(sql 'TABLE seat')" = 2 ]
}

@test "a grant on the struct's columns is enough to read" {
	sql "CREATE ROLE guest LOGIN; GRANT USAGE ON SCHEMA \"Sales\" TO guest; GRANT SELECT (id, cents) ON $bill TO guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	run ! build "$key int32_t cents;"
	[[ $output == *"GRANT SELECT (xmin) ON $bill TO guest"* ]]
	sql "GRANT SELECT (xmin) ON $bill TO guest"
	run ! build "$all"
	[[ $output == *"column 'twice' of table"*'may not be read'* ]]
	cell postgres pull | grep -q 'You may not read the column "note"'
	build "$key int32_t cents;" 'uint64_t n = 0; struct bill_cursor all = bill_each(call);
		while (bill_next(&all)) n++;
		err = err ?: bill_end(&all);
		printf("%d %d", row.cents, (int)n);'
	[ "$(./shop)" = '5 2' ]
}

@test "a time is rounded down to its column, but refused in a key" {
	sql 'CREATE TABLE visit (at timestamp(3), made timestamp(3), seen timestamptz(3) NOT NULL,
		laps timestamp(3)[] NOT NULL, PRIMARY KEY (at, made))'
	functions='struct [[postgres::table(external = true)]] visit { [[postgres::key]] cell_time at;
		[[postgres::key, postgres::default(now())]] cell_time made; cell_time seen; size_t n_laps; const cell_time *laps; };'
	build "$key" 'struct visit it = { .at = 1000, .seen = 1999, .n_laps = 1, .laps = (cell_time[]){ -1 } };
		err = err ?: visit_insert(call, &it);
		it.at = 1999;
		puts(cell_status_name(visit_insert(call, &it)));'
	[ "$(./shop)" = OUT_OF_RANGE ]
	[ "$(sql 'SELECT extract(microseconds FROM seen), laps[1] FROM visit')" = '1000|1969-12-31 23:59:59.999' ]
}

# The owner's seat counts only together with the cents that the transaction has written.
check_query_after_write() {
	functions='struct [[postgres::table(external = true)]] seat { [[postgres::key]] int32_t id; };
	[[postgres::query("SELECT count(*) FROM seat JOIN \"Sales\".\"Open Bill\" ON cents = seat.id", atomic = true)]]
	int ask(struct cell_call *call, uint64_t *ret);
	[[postgres::atomic]] static int take(struct cell_call *call, struct bill *row, struct bill *last)
	{
		uint64_t n = 0;
		int err = bill_update(call, row) ?: ask(call, &n);

		last->cents = (int32_t)n + 100;
		return err ?: bill_update(call, last);
	}'
	build "$key int32_t cents;" 'struct bill last;
		row.cents = 42;
		err = err ?: bill_get(call, 2, &last) ?: take(call, &row, &last);'
	has_tried() { has_waiter || grep -q 'NO KEY UPDATE NOWAIT' "$dir/pg.log"; }
	{
		echo "BEGIN; SELECT cents FROM $bill WHERE id = 2 FOR UPDATE;"
		until_so 60 has_tried
		echo "INSERT INTO seat VALUES (42); COMMIT;"
	} 3>&- | "$PG_BIN/psql" -X -q 3>&- &
	locker=$!
	until_so 60 is_locked
	./shop
	wait "$locker"
	[ "$(sql "SELECT cents FROM $bill WHERE id = 2")" = 101 ]
}

@test "a query after a write does not miss a row that such a writer adds" {
	sql 'CREATE TABLE seat (id int PRIMARY KEY)'
	check_query_after_write
}

@test "nor does it under row security" {
	sql "CREATE TABLE seat (id int PRIMARY KEY); ALTER TABLE $bill ENABLE ROW LEVEL SECURITY; CREATE POLICY every ON $bill USING (true);
		CREATE ROLE guest LOGIN; GRANT ALL ON seat, $bill, numbers TO guest; GRANT USAGE ON SCHEMA \"Sales\" TO guest;
		CREATE SCHEMA cell AUTHORIZATION guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	check_query_after_write
}

@test "a float reads the nearest number, writes none back rounded, and health warns" {
	sql "ALTER TABLE $bill ADD x real NOT NULL DEFAULT 0, ADD xs real[]"
	floats() {
		build "$key $1 x; size_t n_xs; const $1 *xs; int32_t cents;" '
			row.cents++;
			row.n_xs -= row.n_xs == 3;
			for (int i = 0; !err && i < 2; i++)
				err = i ? bill_put(call, &row) : bill_update(call, &row);'
	}
	floats float
	sql "ALTER TABLE $bill ALTER x TYPE float8, ALTER xs TYPE float8[]"
	for x in 19.99 1e-300 1e+300 52.520008123; do
		sql "UPDATE $bill SET x = $x, xs = '{0.1,2}', cents = 5"
		./shop
		[ "$(sql "SELECT x, xs, cents FROM $bill WHERE id = 1")" = "$x|{0.1,2}|6" ]
	done
	sql "UPDATE $bill SET xs = '{0.1,2,3}'"
	run ! ./shop
	[[ $output == *"the write would round a stored number in 'xs'"* ]]
	run -0 cell health
	[[ $output == *"column 'x' of table shop/bill; make it a double"* ]]
	floats double
	./shop
	run -0 cell health
	[[ $output != *'a double'* ]]
}

# build_delete SQL: SQL limits the user guest. The owner's seat counts only without its bill.
build_delete() {
	sql "CREATE TABLE seat (id int PRIMARY KEY); CREATE ROLE guest LOGIN; GRANT ALL ON seat, $bill, numbers TO guest;
		GRANT USAGE ON SCHEMA \"Sales\" TO guest; CREATE SCHEMA cell AUTHORIZATION guest; $1"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	functions='struct [[postgres::table(external = true)]] seat { [[postgres::key]] int32_t id; };
	[[postgres::query("SELECT count(*) FROM seat WHERE id NOT IN (SELECT id FROM \"Sales\".\"Open Bill\")", atomic = true)]]
	int ask(struct cell_call *call, uint64_t *ret);
	[[postgres::atomic]] static int take(struct cell_call *call)
	{
		uint64_t n = 0;
		int err = bill_delete(call, 1) ?: ask(call, &n) ?: bill_delete(call, 2);

		return err ?: seat_insert(call, &(struct seat){ (int32_t)n + 100 });
	}'
	build "$key int32_t cents;" 'err = err ?: take(call);'
}

# check_query_after_delete SQL
check_query_after_delete() {
	build_delete "$1"
	{
		echo "BEGIN; SELECT cents FROM $bill WHERE id = 2 FOR UPDATE;"
		until_so 60 has_waiter
		echo "INSERT INTO seat VALUES (1); COMMIT;"
	} 3>&- | "$PG_BIN/psql" -X -q 3>&- &
	locker=$!
	until_so 60 is_locked
	./shop
	wait "$locker"
	[ "$(sql 'SELECT max(id) FROM seat')" = 101 ]
}

@test "nor if the user may only delete" {
	check_query_after_delete "REVOKE UPDATE ON $bill FROM guest"
}

@test "nor if a policy lets the user only delete" {
	check_query_after_delete "ALTER TABLE $bill ENABLE ROW LEVEL SECURITY;
		CREATE POLICY reads ON $bill FOR SELECT USING (true); CREATE POLICY deletes ON $bill FOR DELETE USING (true)"
}

# The trigger stops the second DELETE once, before it reaches its row.
@test "nor if the owner comes and goes just before such a deletion" {
	build_delete "REVOKE UPDATE ON $bill FROM guest; CREATE SEQUENCE stage; GRANT ALL ON stage TO guest;
		CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN
			IF (SELECT count(*) FROM $bill) = 1 THEN PERFORM nextval('stage');
				WHILE (SELECT last_value FROM stage) = 1 LOOP PERFORM pg_sleep(0.01); END LOOP;
			END IF; RETURN NULL; END \$\$;
		CREATE TRIGGER pause BEFORE DELETE ON $bill EXECUTE FUNCTION pause()"
	{
		until_so 60 prints t sql 'SELECT is_called FROM stage'
		sql "SELECT FROM $bill WHERE id = 2 FOR UPDATE; INSERT INTO seat VALUES (1)"
		sql "SELECT nextval('stage')"
	} 3>&- &
	locker=$!
	./shop
	[ "$(sql 'SELECT max(id) FROM seat')" = 101 ]
}

# check_query_in_hold [TRIGGER LOCK]: a statement of the trigger, and what the owner locks.
# The trigger opens a hold, whose snapshot is older than the owner's commit.
check_query_in_hold() {
	sql "CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ${1:-NULL}; RETURN new; END';
		CREATE TRIGGER idle BEFORE UPDATE ON $bill FOR EACH ROW EXECUTE FUNCTION idle()"
	functions='struct [[postgres::table(external = true)]] seat { [[postgres::key]] int32_t id; };
	[[postgres::query("SELECT count(*) FROM seat JOIN \"Sales\".\"Open Bill\" ON cents = seat.id", atomic = true)]]
	int ask(struct cell_call *call, uint64_t *ret);
	[[postgres::atomic]] static int take(struct cell_call *call)
	{
		static int runs;
		uint64_t n = 0;
		int err = bill_update(call, &(struct bill){ 1, 42 }) ?: ask(call, &n);

		if (!runs++ && system("echo >ask; read -r line <answer"))
			abort();
		return err ?: bill_update(call, &(struct bill){ 2, (int32_t)n + 100 });
	}'
	build "$key int32_t cents;" 'err = err ?: take(call);'
	mkfifo ask answer
	lock="SELECT FROM ${2:-$bill WHERE id = 2} FOR"
	# check BEFORE AFTER: the owner's statements around the snapshot
	check() {
		sql "DELETE FROM seat; UPDATE $bill SET cents = 7"
		rm -f begun
		"$PG_BIN/psql" -Xq -c "BEGIN; $1" -c '\! touch begun; read -r line <ask' \
			-c "$2; INSERT INTO seat VALUES (42); COMMIT" -c '\! echo >answer' 3>&- &
		locker=$!
		until_so 60 test -e begun
		# A later transaction has ended, so the snapshot reaches beyond the owner's.
		sql 'SELECT pg_current_xact_id()'
		./shop
		wait "$locker"
		[ "$(sql "SELECT cents FROM $bill WHERE id = 2")" = 101 ]
	}
	check "SAVEPOINT a; $lock UPDATE" SELECT
	check SELECT "$lock KEY SHARE; SAVEPOINT a; $lock UPDATE"
}

@test "nor if the owner has locked the row twice, or behind a savepoint" {
	sql 'CREATE TABLE seat (id int PRIMARY KEY)'
	check_query_in_hold
}

@test "nor if the owner has locked a row that a trigger writes" {
	sql 'CREATE TABLE seat (id int PRIMARY KEY); CREATE TABLE tally AS SELECT 0 AS n'
	check_query_in_hold 'UPDATE tally SET n = n + 1 WHERE new.id = 2' tally
}

@test "nor if the user may not see who has locked the row" {
	sql "CREATE TABLE seat (id int PRIMARY KEY); CREATE ROLE guest LOGIN; GRANT ALL ON seat, numbers TO guest;
		GRANT USAGE ON SCHEMA \"Sales\" TO guest; CREATE SCHEMA cell AUTHORIZATION guest;
		GRANT SELECT (id, cents, xmin), UPDATE (cents) ON $bill TO guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	check_query_in_hold
}
