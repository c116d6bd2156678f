#!/usr/bin/env bats
# db::query, and the same queries under postgres::.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project" blog
}

teardown() {
	postgres_stop
	node_stop
}

# says TEXT...: the output has each of them
says() {
	for text; do
		[[ $output == *"$text"* ]] || { echo "lacks: $text"; return 1; }
	done
}

# blog NAMESPACE: build query/blog.c under it, without a warning
blog() {
	sed "s/db::/$1::/" "$CELL_TOP/tests/integration/celldb/query/blog.c" >blog.c
	run -0 cellc $flags -o blog blog.c $libs
	[[ $output != *warning* ]]
}

# Transactions count, and then insert. Only three may pass.
limit_holds() {
	local id pids=()

	./blog publish 601
	./blog publish 602
	run -1 ./blog publish 603 "./blog publish 604"
	[ "$output" = full ]
	"$@"
	for id in 611 612 613 614 615 616 617 618; do
		./blog publish "$id" >"said.$id" && echo passed >"said.$id" &
		pids+=($!)
	done
	wait "${pids[@]}" || true
	[ "$(sort said.* | uniq -c | xargs)" = "5 full 3 passed" ]
}

@test "queries of every signature run on celldb" {
	cell -q run celldb
	blog db
	# The first query must create the table again.
	cell -q db drop article
	run -0 ./blog ask
	[ "${lines[-1]}" = "7 5 4 0:1 1:1 2:2 OUT_OF_RANGE" ]
	run -0 ./blog join
	[ "$output" = 300 ]
	authors_gone() { for id in 601 602 604; do cell -q db delete article $id; done; }
	limit_holds authors_gone
}

@test "the same queries run on SQLite" {
	cell -q run sqlite
	blog sqlite
	cell sqlite drop --force blog
	run -0 ./blog ask
	[ "${lines[-1]}" = "7 5 4 0:1 1:1 2:2 OK" ]
	run -0 ./blog join
	[ "$output" = 300 ]
	limit_holds sqlite3 "$(cell sqlite path blog)" "DELETE FROM article WHERE author = 60"
}

@test "the same queries run on PostgreSQL, and join a transaction if they are atomic" {
	postgres_start
	cell -q run postgres
	blog postgres
	run -0 ./blog ask
	[ "$output" = "7 5 4 0:1 1:1 2:2 OK" ]
	run -0 ./blog join
	[[ ${lines[0]} == *outside_transaction* && ${lines[1]} = 0 ]]
	limit_holds sql "DELETE FROM article WHERE author = 60"
	./blog append "./blog append"
	[ "$(sql "SELECT count(*) FROM article WHERE author = 80")" = 2 ]
	run -1 ./blog gamble
	says "a query that gives other rows each time cannot join a transaction: SELECT random()"

	cat >writes.c <<-'C'
		#include <cell/cell.h>
		[[postgres::query("DELETE FROM article RETURNING id", atomic = true)]]
		int gone(struct cell_call *call, uint64_t *ret);
		[[postgres::query("WITH d AS (DELETE FROM article RETURNING id) SELECT id FROM d", atomic = true)]]
		int hidden(struct cell_call *call, uint64_t *ret);
		[[postgres::query("SELECT id FROM article FOR UPDATE", atomic = true)]]
		int locks(struct cell_call *call, uint64_t *ret);
	C
	run -1 cellc $flags -c writes.c
	says writes.c:{2,4,6}":19: error: postgres::query: with atomic = true a query only reads"
}

tables() {
	cat >tables.h <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] book {
			[[db::key]] int64_t id;
			const char *title;
			bool has_year;
			int32_t year;
		};
		struct [[db::table("setting", shared = "global.config", prefix = "knob")]] shared {
			[[db::key]] const char *name;
		};
	C
}

@test "a query that does not fit is refused where it stands" {
	cell -q run celldb
	tables
	cat >bad.c <<-'C'
		#include "tables.h"
		struct row { int32_t id; };
		[[db::query("SELECT id\tFROM \"book\" "
		            "WHERE\x20titel = $1")]]
		int typo(struct cell_call *call, const char *title, int64_t *ret);
		[[db::query("SELECT count(*) AS n_books FROM books")]]
		int table(struct cell_call *call, int64_t *ret);
		[[db::query("SELECT id FROM book WHERE id = $2 + $1")]]
		int few(struct cell_call *call, int64_t id, int64_t *ret);
		[[db::query("SELECT id FROM book WHERE title = $1")]]
		int number(struct cell_call *call, int64_t title, int64_t *ret);
		[[db::query("SELECT id FROM book WHERE id = $1")]]
		int list(struct cell_call *call, size_t n_ids, const int64_t *ids, int64_t *ret);
		[[db::query("SELECT id FROM book")]]
		int narrow(struct cell_call *call, struct row *ret);
		[[db::query("SELECT id, title FROM book")]]
		int two(struct cell_call *call, int64_t *ret);
		[[db::query("SELECT title FROM book")]]
		int stray(struct cell_call *call, struct row *ret);
		[[db::query("SELECT id FROM book")]]
		int lacks(struct cell_call *call, struct book *ret);
		[[db::query("SELECT year FROM book")]]
		int null(struct cell_call *call, int32_t *ret);
		[[db::query("DELETE FROM book")]]
		int gone(struct cell_call *call);
		[[db::query("SELECT id FROM book")]]
		int unread(struct cell_call *call);
	C
	run -1 cellc $flags -c bad.c
	says "bad.c:4:23: error: db::query: no such column: titel" \
		"bad.c:6:46: error: db::query: no such table: books" \
		"a query sees the tables that its file declares or includes: book, setting" \
		"the statement has 2 parameters, 'few' has 1 for it" \
		"'title' is int64, and \$1 is compared with book.title, which is text" \
		"\$1 is a list: write x IN (\$1)" \
		"column 'id' is int64 in table book, and int32 in struct row" \
		"the statement gives 2 columns, and 'ret' takes one" \
		"column 'title' (text) has no member in struct row" \
		"the statement gives no column 'title' for struct book" \
		"column 'year' may be NULL" "DELETE is not allowed" "'unread' must take them"

	echo '#include "tables.h"
		[[db::query("SELECT 1")]] int named(struct cell_call *call, int64_t *out);' >bad.c
	run -1 cellc $flags -c bad.c
	says "the signature of 'named' does not fit a query" "results must have these names"
}

@test "a query is checked again when its table changes, and builds offline" {
	cell -q run celldb
	tables
	cat >a.c <<-'C'
		#include "tables.h"
		[[db::query("SELECT id FROM book, later WHERE title = $1 AND later.n = id "
		            "AND title IN (SELECT name FROM setting)")]]
		int find(struct cell_call *call, const char *title, int64_t *ret);
		struct [[db::table]] later { [[db::key]] int64_t n; };
	C
	run -0 cellc $flags -Wno-error -c a.c
	says "warning: db::query: 'find' reads all of table book for want of an index"
	[[ $output =~ add\ (\[\[db::index\(title\)\]\])\ to ]]
	sed -i "s/table]] book/table]] ${BASH_REMATCH[1]} book/" tables.h
	run -0 cellc $flags -c a.c
	[[ $output != *warning* ]]
	cp -r .cell before
	cellc --locked $flags -c a.c
	cellc --frozen $flags -c a.c
	diff -r -x state before .cell

	sed -i 's/int64_t n;/[[db::renamed(from = "n")]] int64_t m;/' a.c
	run -1 cellc $flags -c a.c
	says "a.c:2:62: error: db::query: no such column: later.n"
}

@test "the build refuses a statement that would give wrong rows, and its advice works" {
	cell -q run celldb
	cat >blog.c <<-'C'
		#include <cell/cell.h>
		enum status { OPEN, PAID };
		struct [[db::table]] invoice { [[db::key]] uint64_t id; [[db::index]] enum status status; };
		[[db::query("SELECT count(*) FROM invoice WHERE +status IN('PAID')")]]
		int paid(struct cell_call *call, int64_t *ret_n);
	C
	run -1 cellc $flags -c blog.c
	says "blog.c:4:60: error: db::query: invoice.status is an enum's number: write 1 in place of 'PAID'"
	sed -i "s/'PAID'/1/" blog.c
	cellc $flags -c blog.c
}
