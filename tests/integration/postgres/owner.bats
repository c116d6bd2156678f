#!/usr/bin/env bats
# Writes to another application's table store what psql would. See also engines/owner.bats.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/wakeups"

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
	cellc --start $flags -o shop shop.c $libs
}

# rows COLUMNS
rows() { sql "SELECT id, $1 FROM item ORDER BY id" | paste -sd' '; }

@test "exec tells a NULL list from an empty one" {
	sql "CREATE TABLE item (id int PRIMARY KEY, tags text[]); INSERT INTO item VALUES (1, NULL), (2, '{}'), (3, '{a}')"
	build 'size_t n_tags; const char *const *tags;' "
		[[postgres::exec(\"UPDATE item SET tags = '{}' WHERE tags IS NULL\")]] int empty(struct cell_call *call);
		[[postgres::exec(\"UPDATE item SET tags = NULL WHERE id > 1\")]] int clear(struct cell_call *call);
		[[postgres::exec(\"INSERT INTO item (id) VALUES (4)\")]] int omit(struct cell_call *call);
		[[postgres::exec(\"INSERT INTO item SELECT id + 4, tags FROM item WHERE id < 3\")]] int copy(struct cell_call *call);" \
		'err = empty(call) ?: clear(call) ?: omit(call) ?: copy(call);'
	./shop
	[ "$(rows tags)" = '1|{} 2| 3| 4| 5|{} 6|' ]
}

@test "exec gives a required column its default, also by the keyword" {
	sql "CREATE TABLE item (id int PRIMARY KEY, state text NOT NULL DEFAULT 'open'); INSERT INTO item VALUES (1, 'paid')"
	build 'const char *state;' "
		[[postgres::exec(\"UPDATE item SET state = DEFAULT WHERE id = 1\")]] int reset(struct cell_call *call);
		[[postgres::exec(\"INSERT INTO item (id) VALUES (2) RETURNING state\")]] int omit(struct cell_call *call, const char **ret);
		[[postgres::exec(\"INSERT INTO item VALUES (3, DEFAULT), (4, 'paid')\")]] int name(struct cell_call *call);" \
		'err = reset(call) ?: omit(call, &row.state) ?: name(call); puts(err ? "" : row.state);'
	[ "$(./shop)" = open ]
	[ "$(rows state)" = '1|open 2|open 3|open 4|paid' ]

	run ! build 'const char *state;' '[[postgres::exec("INSERT INTO item VALUES (5, DEFAULT), (6, NULL)")]] int mix(struct cell_call *call);' ''
	[[ $output == *"another row has DEFAULT for 'state'"* ]]
}

@test "a given NULL does not get the database's default" {
	sql "CREATE TABLE item (id int PRIMARY KEY, state text DEFAULT 'open')"
	build 'bool has_state; [[postgres::default(database())]] const char *state;' '
		[[postgres::exec("INSERT INTO item VALUES (1, NULL)")]] int give(struct cell_call *call);
		[[postgres::exec("INSERT INTO item (id) VALUES (2)")]] int omit(struct cell_call *call);' \
		'err = give(call) ?: omit(call);'
	./shop
	[ "$(rows state)" = '1| 2|open' ]
}

@test "DO NOTHING heeds an index that the struct lacks" {
	sql "CREATE TABLE item (id int PRIMARY KEY, mail text NOT NULL); CREATE UNIQUE INDEX ON item (lower(mail));
		INSERT INTO item VALUES (1, 'ada')"
	build 'const char *mail;' "
		[[postgres::exec(\"INSERT INTO item VALUES (2, 'ADA'), (2, 'bo'), (3, 'BO') ON CONFLICT DO NOTHING\")]] int add(struct cell_call *call, uint64_t *ret_n);" \
		'uint64_t n = 9; err = add(call, &n); printf("%d\n", (int)n);'
	[ "$(./shop)" = 1 ]
	[ "$(rows mail)" = '1|ada 2|bo' ]
}

@test "a user who may update one column can write that" {
	sql "CREATE TABLE item (id int PRIMARY KEY, mail text NOT NULL, name text NOT NULL); INSERT INTO item VALUES (1, 'a', 'A');
		CREATE ROLE guest LOGIN; GRANT SELECT, UPDATE (name) ON item TO guest;
		CREATE SCHEMA cell AUTHORIZATION guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	build 'const char *mail; const char *name;' "[[postgres::exec(\"UPDATE item SET name = name || 'C'\")]] int name_add(struct cell_call *call);" \
		'row = (struct item){ 1, "a", "B" };
		err = item_update(call, &row) ?: item_update(call, &row) ?: name_add(call);'
	./shop
	[ "$(rows name)" = '1|BC' ]
}

zone_is() { for _ in {1..10}; do [ "$(./shop)" = "$1" ] || return; done; }

@test "the connections follow a new time zone of the database" {
	sql 'CREATE TABLE item (id int PRIMARY KEY)'
	build '' '[[postgres::query("SELECT current_setting($$TimeZone$$)")]] int zone(struct cell_call *call, const char **ret);' \
		'const char *name = ""; err = zone(call, &name); puts(name);'
	./shop
	sql "ALTER DATABASE postgres SET timezone = 'Asia/Tokyo'"
	until_so 30 zone_is Asia/Tokyo
	sql "ALTER ROLE CURRENT_USER SET timezone = 'Europe/Berlin'"
	until_so 30 zone_is Europe/Berlin

	# An idle cell looks seldom, so its first call must do that.
	until_so 60 rests "$(node_pids postgres)"
	sql "ALTER ROLE CURRENT_USER SET timezone = 'Asia/Tokyo'"
	zone_is Asia/Tokyo
}

@test "a time is the same instant in each column, and SQL converts as psql does" {
	sql "CREATE TABLE item (id int PRIMARY KEY, ts timestamp, tz timestamptz, span interval DEFAULT '1 day');
		INSERT INTO item VALUES (1, NULL, NULL), (2, NULL, NULL), (3, NULL, '1970-01-01 00:00+00');
		ALTER ROLE ALL SET timezone = 'Asia/Tokyo'; ALTER ROLE ALL SET intervalstyle = iso_8601"
	build 'bool has_ts; cell_time ts; bool has_tz; cell_time tz; bool has_span; [[postgres::type("interval")]] const char *span;' '
		[[postgres::exec("UPDATE item SET ts = $1, tz = $1 WHERE id = 1")]] int by_key(struct cell_call *call, cell_time at);
		[[postgres::exec("UPDATE item SET ts = $1, tz = $1 WHERE id IN (2)")]] int by_list(struct cell_call *call, cell_time at);
		[[postgres::exec("UPDATE item SET ts = tz WHERE id = 3")]] int convert(struct cell_call *call);
		[[postgres::exec("INSERT INTO item (id, tz, ts) SELECT 4, tz, tz FROM item WHERE id = 3")]] int add(struct cell_call *call);
		[[postgres::query("SELECT count(*) FROM item WHERE ts = $1 AND tz = $1")]]
		int both(struct cell_call *call, cell_time at, uint64_t *ret);' \
		'uint64_t n = 0;
		err = by_key(call, 0) ?: by_list(call, 0) ?: convert(call) ?: add(call) ?: both(call, 0, &n) ?: item_get(call, 1, &row);
		printf("%d %s\n", (int)n, row.span);'
	run -0 ./shop
	[ "$(rows 'extract(epoch FROM ts)::int, extract(epoch FROM tz)::int')" = '1|0|0 2|0|0 3|32400|0 4|32400|0' ]
	[ "$output" = '2 1 day' ]
}

@test "an insert returns the key that a trigger sets, and a trigger may keep a deleted row" {
	sql "CREATE TABLE item (id serial PRIMARY KEY, is_gone bool NOT NULL);
		CREATE FUNCTION shift() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.id = new.id + 100; RETURN new; END';
		CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE item SET is_gone = true WHERE id = old.id; RETURN NULL; END';
		CREATE TRIGGER shift BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION shift();
		CREATE TRIGGER keep BEFORE DELETE ON item FOR EACH ROW EXECUTE FUNCTION keep()"
	serial=', postgres::serial'
	build 'bool is_gone;' '
		[[postgres::exec("INSERT INTO item (is_gone) VALUES (false) RETURNING id")]] int add(struct cell_call *call, int32_t *ret);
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

@test "RETURNING gives the time and the random value that are stored" {
	sql "CREATE TABLE item (id int PRIMARY KEY, made timestamptz NOT NULL DEFAULT now(), luck float8 NOT NULL DEFAULT random())"
	build 'cell_time made; double luck;' '
		[[postgres::exec("INSERT INTO item (id) VALUES (1) RETURNING made")]] int dated(struct cell_call *call, cell_time *ret);
		[[postgres::exec("INSERT INTO item (id) VALUES (2) RETURNING luck")]] int lucky(struct cell_call *call, double *ret);
		[[postgres::exec("INSERT INTO item (id) VALUES (3) RETURNING id")]] int plain(struct cell_call *call, int32_t *ret);' \
		'err = dated(call, &row.made) ?: lucky(call, &row.luck) ?: plain(call, &row.id);
		printf("%lld %.17g\n", (long long)row.made, row.luck);'
	read -r made luck < <(./shop)
	[ "$(sql "SELECT id FROM item WHERE extract(epoch FROM made) * 1000000 = $made OR luck = $luck OR id = 3 ORDER BY id" | paste -sd' ')" = '1 2 3' ]
}

@test "a DELETE does not count a row that row security keeps" {
	sql "CREATE TABLE item (id int PRIMARY KEY); INSERT INTO item VALUES (1), (2); ALTER TABLE item ENABLE ROW LEVEL SECURITY;
		CREATE POLICY sees ON item FOR SELECT USING (true); CREATE POLICY deletes ON item FOR DELETE USING (id = 2);
		CREATE ROLE guest LOGIN; GRANT SELECT, DELETE ON item TO guest; CREATE SCHEMA cell AUTHORIZATION guest"
	sed -i 's/^user = .*/user = guest/' "$PG_STATE/postgres.conf"
	build '' '[[postgres::exec("DELETE FROM item")]] int clear(struct cell_call *call, uint64_t *ret_n);' \
		'printf("%s", cell_status_name(clear(call, &(uint64_t){ 0 })));
		printf(" %s\n", cell_status_name(item_delete(call, 1)));
		err = clear(call, NULL);'
	[ "$(./shop)" = 'FAILED_PRECONDITION NOT_FOUND' ]
	[ "$(sql 'SELECT id FROM item')" = 1 ]
}
