#!/usr/bin/env bats
# A commit confirms what its transaction has read behind the owner's triggers.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
}

teardown() {
	engine_stop
	node_stop
}

tables="CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, n bigint NOT NULL, price bigint NOT NULL, noise bigint NOT NULL);
	CREATE TABLE rate (n bigint); INSERT INTO rate VALUES (10);
	CREATE TABLE tag (id bigint NOT NULL PRIMARY KEY, name text NOT NULL); CREATE UNIQUE INDEX by_name ON tag (lower(name));
	INSERT INTO tag VALUES (1, 'a');
	WITH RECURSIVE ids (id) AS (SELECT 1 UNION SELECT id + 1 FROM ids WHERE id < 100) INSERT INTO item SELECT id, 0, 0, 0 FROM ids;"

# beside SQL MODE: the program lets another client run SQL
beside() {
	mkfifo ask answer
	(read -r <ask && sql "$1" >/dev/null && echo >answer) 3>&- &
	OTHER='echo >ask; read -r line <answer' ./shop "$2"
	rm ask answer
}

# check RUNS PRICE: the caller has the functions `carry FROM TO`, `priced` and `keep`, which print triggers
check() {
	sed "$to_engine" "$BATS_TEST_DIRNAME/triggers.c" >shop.c
	cellc $flags -o shop shop.c $libs
	{
		beside "$(carry 1 2)" new
		sql "UPDATE item SET n = 0 WHERE id = 1; $(carry 30 31)" >/dev/null
		./shop loop 40
		sql 'SELECT n FROM item WHERE id = 31'
		sql "$(priced) $(keep)" >/dev/null
		beside 'UPDATE rate SET n = 20' priced
		sql 'SELECT price FROM item WHERE id = 1'
		beside 'DELETE FROM tag' skipped
		./shop delete
	} >found
	[ "$(paste -sd' ' found)" = "6 $1 2 $2 $2 2 FAILED_PRECONDITION FAILED_PRECONDITION 1" ] || { cat found && false; }
	run ! cell db delete item --where true
	[[ $output == *'keeps a row of item'* ]]
}

@test "the triggers of PostgreSQL" {
	engine_choose postgres
	engine_start
	sql "$tables CREATE SEQUENCE calls"
	# trigger NAME EVENT ID BODY
	trigger() {
		echo "CREATE FUNCTION $1() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN $4; END';
			CREATE TRIGGER $1 BEFORE $2 ON item FOR EACH ROW WHEN (old.id $3) EXECUTE FUNCTION $1();"
	}
	carry() { trigger "carry$1" UPDATE "= $1" "UPDATE/**/item SET n = new.n WHERE id = $2; RETURN new"; }
	priced() { trigger priced UPDATE '> 0' "new.price = new.n * (SELECT n FROM rate); new.noise = nextval(''calls''); RETURN new"; }
	keep() { trigger keep DELETE '= 1' 'RETURN NULL'; }
	# Its trigger runs once, before the rate changes.
	check 1 30

	# A long loop makes each write once.
	sql "DROP TRIGGER carry1 ON item; DROP TRIGGER carry30 ON item; INSERT INTO item VALUES (2, 0, 0, 0); ALTER SEQUENCE calls RESTART"
	[ "$(./shop loop 100)" = 1 ]
	[ "$(sql 'SELECT last_value FROM calls')" = 100 ]
}

@test "the triggers of SQLite" {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$tables"
	cell -q sqlite adopt shop owner.db
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
	carry() { echo "CREATE TRIGGER carry$1 AFTER UPDATE OF n ON item WHEN old.id = $1 BEGIN UPDATE item SET n = new.n WHERE id = $2; END;"; }
	priced() {
		echo 'CREATE TRIGGER priced AFTER UPDATE OF n ON item
			BEGIN UPDATE item SET price = new.n * (SELECT n FROM rate), noise = random() WHERE id = new.id; END;'
	}
	keep() { echo 'CREATE TRIGGER keep BEFORE DELETE ON item WHEN old.id = 1 BEGIN SELECT RAISE(IGNORE); END;'; }
	check 2 60
}

@test "an exec of SQLite tells a NULL list from an empty one" {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, tags text); INSERT INTO item VALUES (1, NULL), (2, '[]'), (3, '[1]')"
	cell -q sqlite adopt shop owner.db
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[sqlite::table]] item { [[sqlite::key]] int64_t id; size_t n_tags; const int64_t *tags; };
		[[sqlite::exec("UPDATE item SET tags = NULL WHERE id = 3")]] int clear(struct cell_call *call);
		[[sqlite::exec("INSERT INTO item SELECT id + 3, tags FROM item WHERE id < 3")]] int copy(struct cell_call *call);
		int main(void)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, clear(call) ?: copy(call));
		}
	C
	cellc $flags -o shop shop.c $libs
	./shop
	[ "$(sqlite3 "$(cell sqlite path shop)" 'SELECT * FROM item ORDER BY id' | paste -sd' ')" = '1| 2|[] 3| 4| 5|[]' ]
}

@test "a trigger's seconds, and a check that is broken only for a while, do not stop a commit" {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, n bigint NOT NULL CHECK (n >= 0), at text NOT NULL, epoch bigint NOT NULL);
		INSERT INTO item VALUES (1, 0, '', 0);
		CREATE TRIGGER stamp AFTER UPDATE OF n ON item
		BEGIN UPDATE item SET at = current_timestamp, epoch = unixepoch() WHERE id = new.id; END;"
	cell -q sqlite adopt shop owner.db
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdlib.h>
		struct [[sqlite::table]] item { [[sqlite::key]] int64_t id; int64_t n; const char *at; int64_t epoch; };
		static int add(struct cell_call *call, int64_t n)
		{
			struct item row;
			uint64_t count;
			const int err = item_get(call, 1, &row) ?: item_count(call, &count);

			row.n += n;
			return err ?: item_put(call, &row);
		}
		/* The commit comes in another second than the reads. */
		[[sqlite::atomic]] static int twice(struct cell_call *call, int64_t first)
		{
			return add(call, first) ?: add(call, 8) ?: cell_sleep_ms(call, 1100);
		}
		int main(int, char **argv)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, twice(call, atoi(argv[1])));
		}
	C
	cellc $flags -o shop shop.c $libs
	./shop -5
	./shop 1
	[ "$(sqlite3 "$(cell sqlite path shop)" 'SELECT n FROM item')" = 12 ]
}

# puts_check: a trigger of `item` writes each change of `n` to `audit`
puts_check() {
	sed "$to_engine" >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdlib.h>
		struct [[db::table(external = true)]] item { [[db::key]] int64_t id; int64_t n; };
		[[db::atomic]] static int put_each(struct cell_call *call, char **values)
		{
			int err = 0;

			for (; !err && *values; values++)
				err = item_put(call, &(struct item){ .id = 1, .n = atoi(*values) });
			return err;
		}
		int main(int, char **argv)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, put_each(call, argv + 1));
		}
	C
	cellc $flags -o shop shop.c $libs
	# The next put replaces one that breaks a check.
	./shop 1 2 -1 3 $(seq 4 100)
	[ "$(sql 'SELECT n FROM audit ORDER BY id')" = "$(seq 100)" ]
}

audited="CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, n bigint NOT NULL CHECK (n >= 0)); INSERT INTO item VALUES (1, 0);"

@test "a trigger of PostgreSQL sees each put of a row" {
	engine_choose postgres
	engine_start
	sql "$audited CREATE TABLE audit (id serial, n bigint);
		CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit (n) VALUES (new.n); RETURN NULL; END';
		CREATE TRIGGER audit AFTER UPDATE ON item FOR EACH ROW EXECUTE FUNCTION audit()"
	puts_check
}

@test "a trigger of SQLite sees each put of a row" {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$audited CREATE TABLE audit (id INTEGER PRIMARY KEY, n bigint);
		CREATE TRIGGER audited AFTER UPDATE ON item BEGIN INSERT INTO audit (n) VALUES (new.n); END"
	cell -q sqlite adopt shop owner.db
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
	puts_check
}

logins_start() {
	engine_choose postgres
	engine_start
	sql "CREATE TABLE login (name varchar(9) PRIMARY KEY, password text NOT NULL, mail text NOT NULL, n bigint NOT NULL);
		INSERT INTO login VALUES ('a', '', '', 0), ('b', '', '', 0)"
	cp "$BATS_TEST_DIRNAME/fired.c" shop.c
	cellc $flags -o shop shop.c $libs
}

# login_trigger NAME EVENTS EACH BODY
login_trigger() {
	sql "CREATE FUNCTION $1() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN $4; RETURN new; END';
		CREATE TRIGGER $1 BEFORE $2 ON login FOR EACH $3 EXECUTE FUNCTION $1()"
}

@test "an upsert is refused only if a trigger of its INSERT changes the result" {
	logins_start
	login_trigger hash INSERT ROW 'new.password = md5(new.password); new.n = abs(new.n); new.name = lower(new.name)'
	login_trigger mail 'INSERT OR UPDATE' ROW 'new.mail = lower(new.mail)'
	sql "UPDATE login SET name = 'B' WHERE name = 'b'"
	for refused in 'password a 0' 'add a -1' 'twice a -1' 'add B 1'; do
		run ./shop $refused
		[[ $status != 0 && $output == *'BEFORE INSERT trigger of login'*postgres::query* ]]
	done
	run ./shop add A 1
	[[ $status != 0 && $output == *'key that a trigger changes'*postgres::query* ]]
	./shop add a 1
	./shop twice a 2
	./shop query a 0
	./shop password c 0
	[ "$(sql "SELECT name || mail || n FROM login WHERE password = md5('secret') ORDER BY 1" | paste -sd' ')" = 'aa@b5 ca@b0' ]
	[ "$(sql 'SELECT count(*) FROM login')" = 3 ]
}

@test "an exec of several rows is refused if it has a statement trigger" {
	logins_start
	login_trigger once UPDATE STATEMENT NULL
	./shop set a 1
	run ./shop set b 2
	[[ $status != 0 && $output == *'statement trigger once of login'*postgres::query* ]]
	[ "$(sql 'SELECT sum(n) FROM login')" = 1 ]
	./shop set a 0
	./shop delete b 0
	[ "$(sql 'SELECT count(*) FROM login')" = 0 ]
}

@test "a write by key does not take two rows of a deferred key for one" {
	engine_choose postgres
	engine_start
	sql "CREATE TABLE item (id bigint PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, n bigint NOT NULL); INSERT INTO item VALUES (1, 1);
		CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
		CREATE TRIGGER idle BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION idle()"
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[postgres::table(external = true)]] item { [[postgres::key]] int64_t id; int64_t n; };
		[[postgres::exec("DELETE FROM item WHERE n = 2")]] int second_delete(struct cell_call *call);
		[[postgres::atomic]] static int twice(struct cell_call *call, bool is_by_key)
		{
			uint64_t n;
			const int err = item_insert(call, &(struct item){ 1, 2 }) ?: item_count(call, &n);

			return err ?: is_by_key ? item_delete(call, 1) : second_delete(call);
		}
		int main(int argc, char **)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, twice(call, argc > 1));
		}
	C
	cellc $flags -o shop shop.c $libs
	./shop by-key
	[ "$(sql 'SELECT count(*) FROM item')" = 0 ]
	sql 'INSERT INTO item VALUES (1, 1)'
	run ! ./shop
	[[ $output == *'item has several rows with id 1'* ]]
	[ "$(sql 'SELECT n FROM item')" = 1 ]
}

@test "an insert of personal data gives the row that a trigger has made" {
	engine_choose postgres
	engine_start
	cell -q run celldb
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[postgres::table, security::subject(id)]] guest { [[postgres::key]] int64_t id; int64_t n; [[security::pii]] const char *name; };
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			struct guest row = { .id = 1, .n = 2, .name = "Ada" };
			const int err = guest_insert(call, &row);

			printf("%d %s\n", (int)row.n, row.name);
			return cell_exit(call, err);
		}
	C
	cellc --start $flags -o shop shop.c $libs
	sql "CREATE FUNCTION twice() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.n = 2 * new.n; RETURN new; END';
		CREATE TRIGGER twice BEFORE INSERT ON guest FOR EACH ROW EXECUTE FUNCTION twice()"
	[ "$(./shop)" = '4 Ada' ]
}

@test "a trigger on a table of Cell's stores what was read, and misses no write" {
	engine_choose sqlite
	engine_start
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[sqlite::table]] item { [[sqlite::key]] int64_t id; int64_t n; int64_t noise; };
		struct [[sqlite::table]] part { [[sqlite::key]] int64_t id; [[sqlite::ref("item", on_delete = cascade)]] int64_t item; };
		[[sqlite::atomic]] static int twice(struct cell_call *call, bool deletes, struct item *row)
		{
			const int err = deletes ? item_delete(call, 2) : 0;

			return err ?: item_put(call, &(struct item){ 1, 1, 0 }) ?: item_put(call, &(struct item){ 1, 2, 0 }) ?: item_get(call, 1, row);
		}
		int main(int argc, char **)
		{
			struct cell_call *call = cell_open("shop");
			struct item row = { 0 };
			const int err = twice(call, argc > 1, &row);

			printf("%lld\n", (long long)row.noise);
			return cell_exit(call, err);
		}
	C
	cellc $flags -o shop shop.c $libs
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
	sql 'INSERT INTO item (id, n, noise) VALUES (1, 0, 0), (2, 0, 0);
		CREATE TRIGGER noisy AFTER UPDATE OF n ON item BEGIN UPDATE item SET noise = random() WHERE id = new.id; END'
	noise=$(./shop)
	[ "$noise" = "$(sql 'SELECT noise FROM item WHERE id = 1 AND noise <> 0')" ]
	run ! ./shop delete
	[[ $output == *'would miss one of two writes'* ]]
}
