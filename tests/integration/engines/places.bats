#!/usr/bin/env bats
# Values by their place, and subqueries in RETURNING: an exec agrees with plain SQL, or refuses.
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

# refused STATEMENT PART: the build or the run fails, and says PART
refused() {
	local got
	if got=$({ build <<<"0 | $1" && ./shop 1; } 2>&1); then
		echo "$1 has passed"
		return 1
	fi
	[[ $got == *"$2"* ]] || { echo "$1: $got" && return 1; }
}

tables='CREATE TABLE item (id bigint PRIMARY KEY, a bigint, b bigint);
	CREATE TABLE late (a bigint, id bigint PRIMARY KEY, b bigint); INSERT INTO late VALUES (5, 1, 100);'

order_check() {
	refused 'INSERT INTO late VALUES (6, 2, 200)' 'column 1 of late is a, and its struct has id there'
	refused 'INSERT INTO late VALUES (6, 2, 200) ON CONFLICT DO NOTHING' 'write the columns'
	build <<-END
		1 | INSERT INTO late (a, id, b) VALUES (6, 2, 200)
		1 | INSERT INTO item VALUES (1, 2, 3)
	END
	counts
	plain 'DROP TABLE item; CREATE TABLE item (id bigint PRIMARY KEY, b bigint, a bigint)'
	run ! ./shop 2
	[[ $output == *'column 2 of item is b, and its struct has a there'* ]]
	[ "$(plain 'SELECT count(*) FROM item')" = 0 ]
	sed -i '/has_b;/d; / b;/d' tables.h
	refused 'INSERT INTO item VALUES (1, 2)' 'column 2 of item is b'
}

@test "an INSERT without a list needs the order of PostgreSQL" {
	postgres_use "$tables"
	run ! build <<<'0 | INSERT INTO late VALUES (6, 2, 200)'
	order_check
}

@test "an INSERT without a list needs the order of SQLite" {
	sqlite_use "$tables"
	order_check
}

adopted_check() {
	echo 'struct [[db::table]] late { [[db::key]] int64_t id; bool has_a; int64_t a; bool has_b; int64_t b; };' >tables.h
	refused 'INSERT INTO late VALUES (6, 2, 200)' 'column 1 of late is a'
}

@test "an adopted table of PostgreSQL has its own order" {
	postgres_use "$tables"
	adopted_check
}

@test "an adopted table of SQLite has its own order" {
	sqlite_use "$tables"
	adopted_check
}

@test "a later write of the row hides no INSERT from that check" {
	sqlite_use "$tables"
	cat >shop.c <<-'END'
		#include <stdlib.h>
		struct [[sqlite::table]] late { [[sqlite::key]] int64_t id; bool has_a; int64_t a; bool has_b; int64_t b; };
		[[sqlite::exec("INSERT INTO late VALUES (6, 2, 200)")]] int add(struct cell_call *call);
		[[sqlite::exec("UPDATE late SET b = 1 WHERE id = 6")]] int change(struct cell_call *call);
		static int run(struct cell_call *call, void *userdata) {
			struct late row = { .id = 6 };
			int err = add(call);
			if (err) return err;
			switch (atoi(userdata)) {
			case 1: return late_put(call, &row) ?: late_put(call, &row);
			case 2: return late_get(call, 6, &row) ?: late_update(call, &row);
			case 3: return late_delete(call, 6) ?: late_insert(call, &row);
			default: return change(call);
			}
		}
		int main(int, char **argv) { struct cell_call *call = cell_open("shop");
			return cell_exit(call, cell_atomically(call, run, argv[1])); }
	END
	cellc --start $flags -o shop shop.c $libs
	for write in 1 2 3 4; do
		run ! ./shop $write
		[[ $output == *'column 1 of late is a'* ]]
	done
}

@test "a program that started before its file was adopted gets that check" {
	sqlite_use "$tables"
	cat >shop.c <<-'END'
		#include <stdlib.h>
		#include "tables.h"
		[[sqlite::exec("INSERT INTO item VALUES (1, 2, 3)")]] int add(struct cell_call *call);
		int main(int, char **argv) { struct cell_call *call = cell_open("shop");
			if (add(call) == 0 || system(argv[1]) != 0) return 2;
			return cell_exit(call, add(call)); }
	END
	cellc --start $flags -o shop shop.c $libs
	rm -r "${file%/*}"
	engine_crash_cell
	sqlite3 server.db 'CREATE TABLE item (id bigint PRIMARY KEY, b bigint, a bigint)'
	run ! ./shop 'cell sqlite adopt shop server.db'
	[[ $output == *'column 2 of item is b'* ]]
}

@test "a star of SQLite gives no columns by a wrong place" {
	sqlite_use "$tables"
	refused 'INSERT INTO item (a, id, b) SELECT * FROM late' 'write the columns in place of *'
	refused 'WITH v(x, y, z) AS (SELECT * FROM late) DELETE FROM item WHERE id IN (SELECT x FROM v)' 'in place of *'
	refused 'DELETE FROM item WHERE (a, id, b) IN (SELECT l.* FROM late l)' 'in place of *'
	build <<-END
		1 | INSERT INTO item (a, id, b) SELECT a, id, b * 2 FROM (SELECT * FROM late) WHERE EXISTS (SELECT * FROM late)
		1 | INSERT INTO item (id, a, b) SELECT count(*) + 1, 0, 0 FROM late
		2 | WITH v AS (SELECT * FROM late) UPDATE item SET a = (SELECT a FROM v)
	END
	counts
}

@test "a star of PostgreSQL does not meet the order of a migrated struct" {
	engine_choose postgres
	engine_start
	declare_both() {
		for name in item old; do echo "struct [[db::table]] $name { [[db::key]] int64_t id; $1 int64_t b; };"; done >tables.h
	}
	declare_both ''
	build <<-END
		1 | INSERT INTO item VALUES (1, 2)
		1 | INSERT INTO old SELECT * FROM item
	END
	counts
	declare_both '[[db::default(0)]] int64_t a;'
	refused 'INSERT INTO old SELECT * FROM item WHERE id > 1' 'column 2 of old is b'
	build <<<'1 | INSERT INTO item VALUES (2, 3, 4)'
	counts
}

# returning MACRO STATEMENT: build a program that prints the one number of the statement
returning() {
	cat >shop.c <<-END
		#include <stdio.h>
		#include "tables.h"
		[[postgres::$1("$2")]] int change(struct cell_call *call, int64_t *ret);
		int main(void) { struct cell_call *call = cell_open("shop"); int64_t n = 0; int err = change(call, &n);
			if (!err) printf("%d\n", (int)n);
			return cell_exit(call, err); }
	END
	cellc --start $flags -o shop shop.c $libs
}

@test "a subquery in RETURNING cannot read what the statement changes" {
	postgres_use "CREATE TABLE par (id bigint PRIMARY KEY, n bigint NOT NULL UNIQUE); INSERT INTO par VALUES (1, 7);
		CREATE TABLE kid (id bigint PRIMARY KEY, par bigint REFERENCES par (n) ON UPDATE CASCADE, n bigint NOT NULL);
		INSERT INTO kid VALUES (1, 7, 10), (2, 7, 20); CREATE VIEW kids AS SELECT * FROM kid;
		CREATE FUNCTION amount() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT sum(n) FROM kids';
		CREATE FUNCTION fresh() RETURNS bigint LANGUAGE sql AS 'SELECT sum(n) FROM kid';
		CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE par SET n = n + 1; RETURN NULL; END';
		CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
		CREATE TRIGGER stamp BEFORE UPDATE ON kid FOR EACH ROW EXECUTE FUNCTION stamp()"
	local update='UPDATE kid SET n = 0 WHERE id = 1 RETURNING' statement
	for statement in "$update (SELECT o.n FROM kid o WHERE o.id = kid.id)" "$update (SELECT max(n) FROM public.kids)" \
		"$update amount()" 'INSERT INTO kid (id, n) VALUES (3, 0) RETURNING (SELECT count(*) FROM par, kid)' \
		'UPDATE par SET n = 8 WHERE id = 1 RETURNING (SELECT max(par) FROM kid)' \
		'DELETE FROM kid WHERE id = 2 RETURNING fresh()'; do
		run ! returning exec "$statement"
		[[ $output == *'RETURNING reads kid, which the statement may change'* ]]
	done
	returning exec 'DELETE FROM kid WHERE id = 2 RETURNING (SELECT count(*) FROM kid) + amount()'
	[ "$(./shop)" = 32 ]
	returning query "$update (SELECT o.n FROM kid o WHERE o.id = kid.id)"
	[ "$(./shop)" = 10 ]
	returning exec "$update abs((SELECT par.n FROM par WHERE par.n = kid.par))"
	[ "$(./shop)" = 7 ]
	plain 'CREATE TRIGGER bump AFTER UPDATE OF n ON kid FOR EACH ROW EXECUTE FUNCTION bump()'
	run ! ./shop
	[[ $output == *'changes kid.par behind the statement'* ]]
	run ! returning exec "$update (SELECT max(n) FROM par)"
	[[ $output == *'RETURNING reads par'* ]]
	[ "$(plain 'SELECT n FROM par')" = 7 ]
}

@test "nor through a policy or an operator" {
	postgres_use "CREATE TABLE kid (id bigint PRIMARY KEY, n bigint NOT NULL); INSERT INTO kid VALUES (1, 10);
		CREATE TABLE seen (id bigint PRIMARY KEY); ALTER TABLE seen ENABLE ROW LEVEL SECURITY;
		CREATE POLICY of_kids ON seen USING (id IN (SELECT n FROM kid))"
	local update='UPDATE kid SET n = 0 WHERE id = 1 RETURNING'
	run ! returning exec "$update (SELECT count(*) FROM seen)"
	[[ $output == *'RETURNING reads kid, which the statement may change'* ]]
	plain "CREATE FUNCTION total(bigint) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT sum(n) + \$1 FROM kid';
		CREATE OPERATOR @@@ (RIGHTARG = bigint, FUNCTION = total)"
	run ! returning exec "$update @@@ id"
	[[ $output == *'RETURNING reads kid, which the statement may change'* ]]
	returning exec "$update id + 1"
}

# unnoted: the program becomes what 53d92b58 has built. Its queries have no notes.
unnoted() {
	cp shop noted
	LC_ALL=C sed -i -E 's|/\* exec:[iucd]kid \*/|               |; s|\(nmax = 0\)|(xmax = 0)|' shop
	run ! cmp -s shop noted
}

@test "the RETURNING of an earlier build is checked when it runs" {
	postgres_use "CREATE TABLE kid (id bigint PRIMARY KEY, nmax bigint NOT NULL); INSERT INTO kid VALUES (1, 10), (2, 20);
		CREATE FUNCTION amount() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT 1::bigint'"
	local statement number=0
	for statement in 'UPDATE kid SET nmax = 0 WHERE id = 1' 'INSERT INTO kid VALUES (3, 5)' 'DELETE FROM kid WHERE id = 2'; do
		returning exec "$statement RETURNING amount()"
		unnoted
		mv shop "shop$((++number))"
	done
	[ "$(./shop1)" = 1 ]
	plain "CREATE OR REPLACE FUNCTION amount() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT sum(nmax) FROM kid'"
	for number in 1 2; do
		run ! "./shop$number"
		[[ $output == *'RETURNING reads kid, which the statement may change'* ]]
	done
	[ "$(./shop3)" = 20 ]

	returning exec 'INSERT INTO kid VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET nmax = 5 RETURNING (nmax = 0)::int::bigint'
	unnoted
	run ! ./shop
	[[ $output == *"'xmax' is a system column"*postgres::query* ]]
	[ "$(plain 'SELECT * FROM kid')" = '1|0' ]
}

@test "RETURNING has no system column of a write" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, n bigint); INSERT INTO item VALUES (1, 1)'
	local statement='INSERT INTO item VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING (xmax = 0)::int::bigint'
	run ! returning exec "$statement"
	[[ $output == *"'xmax' is a system column"*postgres::query* ]]
	returning query "$statement"
	[ "$(./shop)" = 0 ]
}

@test "each row of VALUES gets the type of its column by itself" {
	postgres_use "CREATE TABLE item (id bigint PRIMARY KEY, at timestamp, rate float8, name varchar(5), tags text[]);
		DO 'BEGIN EXECUTE format(''ALTER DATABASE %I SET timezone = %L'', current_database(), ''Europe/Berlin''); END';
		SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname IS NOT NULL"
	fill='DELETE FROM item; INSERT INTO item (id) VALUES (1);'
	local rows="(2, TIMESTAMPTZ '2020-06-01 12:00Z'), (3, TIMESTAMP '2020-03-29 02:30'), (4, '2020-06-01 12:00+05'), (5, NULL)"
	build <<-END
		same | INSERT INTO item (id, at) VALUES $rows
		same | INSERT INTO item (id, at) VALUES $rows ON CONFLICT (id) DO UPDATE SET at = excluded.at
		same | INSERT INTO item (id, rate) VALUES (2, 0.1::real), (3, 16777217), (4, 0.1)
		same | INSERT INTO item (id, name) VALUES (2, 'a'::char(3)), (3, 'b '::text), (4, 'c ')
	END
	compare
}

@test "a comma within brackets ends no value" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, tags text[], n bigint DEFAULT 3)'
	fill='DELETE FROM item; INSERT INTO item (id) VALUES (1);'
	build <<-END
		same | UPDATE item SET tags = ARRAY['a', 'b'], n = (ARRAY[[1, 2], [3, 4]])[2][1] WHERE id = 1
		same | INSERT INTO item (id, tags, n) VALUES (2, ARRAY['a', 'b'], DEFAULT)
	END
	compare
}

@test "a child may come before its parent in PostgreSQL" {
	postgres_use 'CREATE TABLE item (id bigint PRIMARY KEY, up bigint REFERENCES item, n bigint)'
	fill='DELETE FROM item; INSERT INTO item VALUES (1, NULL, 0);'
	build <<-END
		same | INSERT INTO item VALUES (5, 6, 0), (6, 1, 0)
		same | INSERT INTO item VALUES (5, 6, 0), (1, 5, 0), (6, 5, 0) ON CONFLICT (id) DO NOTHING
		same | INSERT INTO item VALUES (1, 6, 0), (6, NULL, 0) ON CONFLICT (id) DO UPDATE SET up = excluded.up
		same | INSERT INTO item VALUES (5, 1, 0)
		both fail | INSERT INTO item VALUES (5, 7, 0), (6, 1, 0)
	END
	compare
}

child_check() {
	echo 'struct [[db::table]] item { [[db::key]] int64_t id; bool has_up; [[db::ref("item")]] int64_t up; };' >tables.h
	build <<-END
		2 | INSERT INTO item VALUES (1, 2), (2, NULL)
		2 | INSERT INTO item VALUES (3, 4), (1, 3), (4, 3) ON CONFLICT DO NOTHING
		2 | INSERT INTO item VALUES (1, 5), (5, NULL) ON CONFLICT (id) DO UPDATE SET up = excluded.up
		that row must exist | INSERT INTO item VALUES (6, 8), (7, NULL)
	END
	counts
}

@test "a child may come before its parent in a table that Cell made in SQLite" {
	engine_choose sqlite
	engine_start
	child_check
}

@test "a child may come before its parent in an adopted table of SQLite" {
	sqlite_use 'CREATE TABLE item (id bigint PRIMARY KEY, up bigint REFERENCES item)'
	child_check
}

@test "an exclusion constraint and a rule name the way out" {
	postgres_use "CREATE TABLE item (id bigint PRIMARY KEY, during int4range, EXCLUDE USING gist (during WITH &&));
		CREATE RULE keep AS ON DELETE TO item DO INSTEAD UPDATE item SET during = NULL WHERE id = old.id;
		INSERT INTO item VALUES (1, '[1,5)')"
	local insert="INSERT INTO item VALUES (2, '[2,3)'), (3, '[7,9)') ON CONFLICT DO NOTHING"
	refused "$insert" 'only postgres::query can skip that'
	refused 'DELETE FROM item WHERE id = 1' 'if a RULE takes this write, run it with postgres::query'
	returning query "$insert RETURNING id"
	[ "$(./shop)" = 3 ]
}
