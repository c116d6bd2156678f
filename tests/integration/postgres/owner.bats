#!/usr/bin/env bats
# Writes to another application's table store what psql would. See also engines/owner.bats.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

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

# build MEMBERS FUNCTIONS BODY: BODY has call, row and err
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		#define EXEC(name, text, ...) [[postgres::exec(text)]] int name(struct cell_call *call __VA_OPT__(,) __VA_ARGS__);
		struct [[postgres::table(external = true)]] item { [[postgres::key${serial:-}]] int32_t id; $1 };
		$2
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			[[gnu::unused]] struct item row = { 0 };
			int err = 0;

			$3
			return cell_exit(call, err);
		}
	C
	cellc $flags -o shop shop.c $libs
}

# rows COLUMNS
rows() { sql "SELECT id, $1 FROM item ORDER BY id" | paste -sd' '; }

@test "exec tells a NULL list from an empty one" {
	sql "CREATE TABLE item (id int PRIMARY KEY, tags text[]); INSERT INTO item VALUES (1, NULL), (2, '{}'), (3, '{a}')"
	build 'size_t n_tags; const char *const *tags;' "
		EXEC(empty, \"UPDATE item SET tags = '{}' WHERE tags IS NULL\")
		EXEC(clear, \"UPDATE item SET tags = NULL WHERE id > 1\")
		EXEC(omit, \"INSERT INTO item (id) VALUES (4)\")
		EXEC(copy, \"INSERT INTO item SELECT id + 4, tags FROM item WHERE id < 3\")" \
		'err = empty(call) ?: clear(call) ?: omit(call) ?: copy(call);'
	./shop
	[ "$(rows tags)" = '1|{} 2| 3| 4| 5|{} 6|' ]
}

@test "exec gives a required column its default, also by the keyword" {
	sql "CREATE TABLE item (id int PRIMARY KEY, state text NOT NULL DEFAULT 'open'); INSERT INTO item VALUES (1, 'paid')"
	build 'const char *state;' "
		EXEC(reset, \"UPDATE item SET state = DEFAULT WHERE id = 1\")
		EXEC(omit, \"INSERT INTO item (id) VALUES (2) RETURNING state\", const char **ret)
		EXEC(name, \"INSERT INTO item VALUES (3, DEFAULT), (4, 'paid')\")" \
		'err = reset(call) ?: omit(call, &row.state) ?: name(call); puts(err ? "" : row.state);'
	[ "$(./shop)" = open ]
	[ "$(rows state)" = '1|open 2|open 3|open 4|paid' ]

	run ! build 'const char *state;' 'EXEC(mix, "INSERT INTO item VALUES (5, DEFAULT), (6, NULL)")' ''
	[[ $output == *"another row has DEFAULT for 'state'"* ]]
}

@test "DO NOTHING heeds an index that the struct lacks" {
	sql "CREATE TABLE item (id int PRIMARY KEY, mail text NOT NULL); CREATE UNIQUE INDEX ON item (lower(mail));
		INSERT INTO item VALUES (1, 'ada')"
	build 'const char *mail;' "
		EXEC(add, \"INSERT INTO item VALUES (2, 'ADA'), (2, 'bo'), (3, 'BO') ON CONFLICT DO NOTHING\", uint64_t *ret_n)" \
		'uint64_t n = 9; err = add(call, &n); printf("%d\n", (int)n);'
	[ "$(./shop)" = 1 ]
	[ "$(rows mail)" = '1|ada 2|bo' ]
}

@test "a user who may update one column can write that" {
	sql "CREATE TABLE item (id int PRIMARY KEY, mail text NOT NULL, name text NOT NULL); INSERT INTO item VALUES (1, 'a', 'A');
		CREATE ROLE guest LOGIN; GRANT SELECT, UPDATE (name) ON item TO guest;
		DROP SCHEMA IF EXISTS cell CASCADE; CREATE SCHEMA cell AUTHORIZATION guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	cell -q restart postgres
	build 'const char *mail; const char *name;' "EXEC(name_add, \"UPDATE item SET name = name || 'C'\")" \
		'row = (struct item){ 1, "a", "B" };
		err = item_update(call, &row) ?: item_update(call, &row) ?: name_add(call);'
	./shop
	[ "$(rows name)" = '1|BC' ]
}

@test "a time is the same instant in each column, and SQL converts as psql does" {
	sql "CREATE TABLE item (id int PRIMARY KEY, ts timestamp, tz timestamptz, span interval NOT NULL DEFAULT '1 day');
		INSERT INTO item VALUES (1, NULL, NULL), (2, NULL, NULL), (3, NULL, '1970-01-01 00:00+00');
		ALTER ROLE ALL SET timezone = 'Asia/Tokyo'; ALTER ROLE ALL SET intervalstyle = iso_8601"
	cell -q restart postgres
	build 'bool has_ts; cell_time ts; bool has_tz; cell_time tz; [[postgres::type("interval")]] const char *span;' '
		EXEC(by_key, "UPDATE item SET ts = $1, tz = $1 WHERE id = 1", cell_time at)
		EXEC(by_list, "UPDATE item SET ts = $1, tz = $1 WHERE id IN (2)", cell_time at)
		EXEC(convert, "UPDATE item SET ts = tz WHERE id = 3")
		EXEC(add, "INSERT INTO item (id, tz, ts) VALUES (4, $1, $1)", cell_time at)
		[[postgres::query("SELECT count(*) FROM item WHERE ts = $1 AND tz = $1")]]
		int both(struct cell_call *call, cell_time at, uint64_t *ret);' \
		'uint64_t n = 0;
		err = by_key(call, 0) ?: by_list(call, 0) ?: convert(call) ?: add(call, 0) ?: both(call, 0, &n) ?: item_get(call, 1, &row);
		printf("%d %s\n", (int)n, row.span);'
	run -0 ./shop
	[ "$(rows 'extract(epoch FROM ts)::int, extract(epoch FROM tz)::int')" = '1|0|0 2|0|0 3|32400|0 4|0|0' ]
	[ "$output" = '3 1 day' ]
}

@test "an insert returns the key that a trigger sets, and a trigger may keep a deleted row" {
	sql "CREATE TABLE item (id serial PRIMARY KEY, is_gone bool NOT NULL);
		CREATE FUNCTION shift() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.id = new.id + 100; RETURN new; END';
		CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE item SET is_gone = true WHERE id = old.id; RETURN NULL; END';
		CREATE TRIGGER shift BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION shift();
		CREATE TRIGGER keep BEFORE DELETE ON item FOR EACH ROW EXECUTE FUNCTION keep()"
	serial=', postgres::serial'
	build 'bool is_gone;' '
		EXEC(add, "INSERT INTO item (is_gone) VALUES (false) RETURNING id", int32_t *ret)
		[[postgres::atomic]] static int within(struct cell_call *call) { return item_insert(call, &(struct item){ 0 }); }' \
		'err = item_insert(call, &row);
		printf("%d %s", row.id, cell_status_name(item_delete(call, 101)));
		printf(" %s", cell_status_name(item_delete(call, 7)));
		printf(" %s", cell_status_name(add(call, &row.id)));
		printf(" %s\n", cell_status_name(within(call)));'
	run -0 ./shop
	[ "$output" = '101 OK NOT_FOUND FAILED_PRECONDITION FAILED_PRECONDITION' ]
	[ "$(rows is_gone)" = '101|t' ]
}
