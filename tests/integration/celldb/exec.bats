#!/usr/bin/env bats
# db::exec and `cell db sql --write`. At full size: EXEC_STATEMENTS=1000.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load exec/feeds

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/project" feeds
}

teardown() {
	touch stop
	node_stop
}

# refused TEXT STATEMENT [VALUE...]
refused() {
	run ! cell db sql --write "${@:2}"
	[[ $output == *"$1"* ]]
}

# Each run of the statement is slower than the writer of one of its rows.
wins_against_a_busy_writer() {
	./feeds fill 1 5000 10
	./feeds touch >touched &
	is_touched() { [ "$(marks)" != 0 ]; }
	until_so 30 is_touched
	[ "$(./feeds mark)" = 5000 ]
	[ "$(./feeds mark-and-count)" = 5000 ]
	touch stop
	wait $!
	[ "$(marks)" = "2 $((2 + $(<touched)))" ]
	cell db put entry id=18446744073709551615 feed=1 unread=true marks=0 body=x
	[ "$(cell db sql --write 'DELETE FROM entry WHERE unread')" = 'deleted 1 row' ]
	[ "$(cell db count entry)" = 5000 ]
}

@test "a statement wins against a busy writer, and loses none of its writes" {
	feeds_build db
	wins_against_a_busy_writer
}

@test "a statement changes a sharded table" {
	cell db -q shards 4
	feeds_build db 'replicate = "sharded", key = id'
	wins_against_a_busy_writer
}

@test "a statement changes a gossip table" {
	feeds_build db 'replicate = "gossip"'
	wins_against_a_busy_writer
}

@test "the build points at the mistake in a statement" {
	cat >bad.c <<-'END'
		#include <cell/cell.h>
		struct [[db::table]] t { [[db::key]] int64_t id; int64_t n; };
		[[db::exec("UPDATE t SET n = 1 WHERE di = 1")]] int a(struct cell_call *call);
		[[db::exec("UPDATE u SET n = 1")]] int b(struct cell_call *call);
		[[db::exec("UPDATE t SET n = $1")]] int c(struct cell_call *call, const char *n);
		[[db::exec("SELECT 1")]] int d(struct cell_call *call);
		[[db::exec("DELETE FROM t")]] int e(struct cell_call *call, int *ret_n);
		[[db::exec("DELETE FROM t WHERE n = 1")]] int f(struct cell_call *call);
	END
	run -1 cellc $flags -c bad.c
	[[ $output == *'uint64_t *ret_n'* ]]
	sed -i /ret_n/d bad.c
	run -1 cellc $flags -c bad.c
	for text in '3:38: error: db::exec: no such column: di' "4:20: error: db::exec: 'u' is no table" \
		"'n' is text, and t.n is int64" 'goes into db::query'; do
		[[ $output == *"$text"* ]]
	done
	sed -i 3,6d bad.c
	run cellc $flags -c bad.c
	[[ $output == *'db::index(n)'* ]]
}

@test "the command writes only with --write, and a watch sees it" {
	feeds_build db
	./feeds rules
	run -2 cell db sql 'DELETE FROM note'
	[[ $output == *'add --write'* ]]
	cell db sql 'EXPLAIN DELETE FROM note WHERE feed = 1' | grep 'SEARCH note'
	cell db sql --write 'INSERT INTO note (feed, title, stars) VALUES (1, $1, 0)' 42
	[ "$(cell db sql --write 'UPDATE note SET state = $1, title = title || $2' SENT '!')" = 'updated 2 rows' ]
	cell db watch note --after 0 --json >seen 3>&- &
	until_so 30 grep '42!' seen
	kill $!

	cell db scan note --json >before
	refused "expected WHERE, not 'WHRE'" 'DELETE FROM note WHRE id = 1'
	refused 'at the end' 'DELETE FROM note WHERE'
	refused 'second statement' 'DELETE FROM note; DELETE FROM feed'
	cell db put entry id=18446744073709551615 feed=1 unread=true marks=0 body=x
	refused 'above 2^63 - 1' 'DELETE FROM entry WHERE id % 2 = 0'
	refused 'in the key' 'UPDATE note SET id = 7'
	refused 'is computed' 'UPDATE note SET score = 7'
	refused aggregate 'UPDATE note SET stars = max(stars)'
	refused "column 25: the enum of 'state' has no value 'DRAUGHT'" "UPDATE note SET state = 'DRAUGHT'"
	refused "'note.stars' is NULL" 'UPDATE note SET stars = NULL'
	refused "'note.stars' is a real" 'UPDATE note SET stars = 1.5'
	refused 'note.title has no default' 'INSERT INTO note (feed) VALUES (1)'
	refused '2 values for 1 columns' 'INSERT INTO feed VALUES (7, 8)'
	refused 'not allowed' 'DROP TABLE note'
	refused 'more than 15 MiB' 'UPDATE note SET secret = hex(zeroblob(4000000))'
	refused 'more than 200000 rows of feed; nothing was changed' \
		'WITH n(i) AS (SELECT 5 UNION ALL SELECT i + 1 FROM n) INSERT INTO feed SELECT i FROM n'
	cell db scan note --json | cmp - before
	[ "$(cell db count feed)" = 1 ]
}

@test "generated statements leave the rows that SQLite leaves" {
	cat >shelves.c <<-'END'
		#include <cell/cell.h>
		struct [[db::table]] shelf { [[db::key]] int64_t id; bool has_size; int64_t size; };
		struct [[db::table]] item {
			[[db::key, db::ref("shelf", on_delete = cascade)]] int64_t shelf;
			[[db::key]] int64_t id;
			[[db::default("new"), db::index]] const char *name;
			bool has_price; [[db::check(price < 40), db::index]] int64_t price;
			bool has_weight; double weight;
			bool has_twice; [[db::computed(price * 2)]] int64_t twice;
		};
		int main(void) { return shelf_get(cell_open("feeds"), 1, &(struct shelf){ 0 }) != CELL_NOT_FOUND; }
	END
	cellc $flags -o shelves shelves.c $libs
	./shelves
	# Debian's SQLite has UPDATE with ORDER BY and LIMIT. That of another Python may lack it.
	/usr/bin/python3 "$BATS_TEST_DIRNAME/exec/as_sqlite.py" "${EXEC_SEED:-1}" "${EXEC_STATEMENTS:-200}"
}
