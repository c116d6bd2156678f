#!/usr/bin/env bats
# cell db export: one SQLite file with the rows of one moment.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/bank" bank
}

teardown() { node_stop; }

# ask FILE STATEMENT: its rows, as Python shows them
ask() {
	python3 -c 'import sqlite3, sys; print(*sqlite3.connect(sys.argv[1]).execute(sys.argv[2]))' "$@"
}

@test "the file has each type, and is whole or not there" {
	cat >bank.c <<-'C'
		#include <cell/cell.h>
		#include <cell/time.h>
		enum tier { BASIC, GOLD };
		struct [[db::table, security::subject(id)]] client {
			[[db::key]] uint64_t id;
			[[security::pii]] const char *mail;
			[[db::encrypted]] const char *note;
			enum tier tier; bool active; double rate; cell_time since;
			bool has_age; int32_t age;
			size_t n_photo; const uint8_t *photo;
			size_t n_marks; const int32_t *marks;
		};
		struct [[db::table]] hash { [[db::key]] uint64_t id; };
	C
	cellc --start $flags -c bank.c
	cell db put client id=1 mail=ada@example.org note=né tier=GOLD active=true rate=1.5 \
		since=2031-05-06T07:08:09Z photo=0x01 'marks=[1,2]'
	cell db export --sqlite out.db
	run -0 ask out.db 'SELECT * FROM client'
	[ "$output" = "(1, 'ada@example.org', 'né', 'GOLD', 1, 1.5, '2031-05-06T07:08:09Z', None, b'\\x01', '[1,2]')" ]
	[ "$(ask out.db 'SELECT name FROM sqlite_master')" = "('client',) ('hash',)" ]
	[ "$(stat -c %a out.db)" = 600 ]
	run ! cell db export --sqlite out.db
	[[ $output == *--force* ]]

	cell db put hash id=18446744073709551615
	run ! cell db export --sqlite big.db
	[[ $output == *hash* && $(echo big.db*) == 'big.db*' ]]
	[ "$(cell db export --sqlite big.db client --json | jq -c '[.tables, .rows]')" = '[1,1]' ]
}

@test "a decimal keeps its digits, and a date is text" {
	cat >bank.c <<-'C'
		#include <cell/cell.h>
		#include <cell/date.h>
		#include <cell/decimal.h>
		struct [[db::table]] bill { [[db::key]] uint64_t id; cell_decimal total; cell_date due; };
		struct [[db::table]] part { [[db::key]] uint64_t id; int64_t n; cell_decimal price; };
	C
	cellc --start $flags -c bank.c
	cell db put bill id=1 total=-12345678901234567890.10 due=2031-05-06
	cell db put part id=1 n=5 price=1.50
	cell db export --sqlite out.db
	run -0 ask out.db "SELECT total, date(due, '+1 day') FROM bill"
	[ "$output" = "('-12345678901234567890.10', '2031-05-07')" ]
	[ "$(ask out.db 'SELECT n, price FROM part')" = "(5, '1.50')" ]
}

# bank_start MODE: a program that adds to two tables in each commit; MODE is that of the second
bank_start() {
	cat >bank.c <<-C
		#include <cell/cell.h>
		struct [[db::table]] debit { [[db::key]] uint64_t id; };
		struct [[db::table($1)]] credit { [[db::key]] uint64_t id; };
		[[db::atomic]] static int book(struct cell_call *call, uint64_t id)
		{
			return debit_put(call, &(struct debit){ id }) ?: credit_put(call, &(struct credit){ id });
		}
		int main(void)
		{
			struct cell_call *call = cell_open("bank");
			for (uint64_t id = 1; book(call, id) == 0; id++)
				;
			return cell_exit(call, -1);
		}
	C
	cellc $flags -o bank bank.c $libs
	./bank 3>&- &
	writer=$!
	until_so 60 cell db get credit 20
}

is_balanced() { [ "$(ask out.db 'SELECT (SELECT count(*) FROM debit) - count(*) FROM credit')" = '(0,)' ]; }

@test "the tables are of one moment while a program writes" {
	bank_start ''
	for _ in {1..10}; do
		cell -q db export --sqlite out.db -f
		is_balanced
	done
	kill "$writer"
}

@test "tables of two modes are of one moment, or the export fails" {
	bank_start 'replicate = "raft"'
	for _ in {1..10}; do
		if cell -q db export --sqlite out.db -f 2>error; then
			is_balanced
		else
			grep 'no snapshot in common' error
		fi
	done
	kill "$writer"
	until_so 30 cell -q db export --sqlite out.db -f
	is_balanced
}
