#!/usr/bin/env bats
# RETURNING gives what plain SQL gives, or fails. An AFTER trigger may change the row again.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load counters

# refused STEP...: nothing is stored
refused() {
	rows_reset
	run ! ./shop "$@"
	[[ $output == *'changes tally.n behind the statement, and RETURNING'* ]]
	[ "$(sql 'SELECT sum(n) FROM tally WHERE id > 1')" = 0 ]
}

gives() {
	rows_reset
	[ "$(./shop "${@:2}" | xargs)" = "$1" ]
}

returning_check() {
	trigger stamped UPDATE tally 'new.other = 0' 'UPDATE tally SET other = 7 WHERE id = new.id'
	gives 1 r2
	gives '1 1 1' R1
	gives '5 5 6' U2 U9 r2
	[ "$(sql 'SELECT other FROM tally WHERE id = 2')" = 7 ]

	trigger raised UPDATE tally 'new.id = 3 AND new.n > old.n' "$(adds 1000)"
	gives 1 r3
	gives '1 1001' r3 r2
	gives '1 1' r2 r3
	refused R2

	trigger again UPDATE tally 'new.id = 2 AND new.n > old.n AND new.n < 1000' "$(adds 1000)"
	trigger born INSERT tally 'new.id = 9' 'UPDATE tally SET n = 6 WHERE id = 9'
	refused r2
	refused U2
	refused U9
	refused i1 u1 r2
	refused x1 r2
	gives '' e2 u2
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 1002 ]
}

@test "RETURNING hides the work of an AFTER trigger or fails, in Cell's SQLite table" {
	engine_use sqlite
	counters_build
	returning_check
}

@test "the same holds in an owner's SQLite table" {
	engine_use sqlite
	external_build
	returning_check
}

@test "the same holds in Cell's PostgreSQL table" {
	engine_use postgres
	counters_build
	returning_check
}

@test "the same holds in an owner's PostgreSQL table" {
	engine_use postgres
	external_build
	returning_check
}

@test "a column that the struct lacks counts as changed if a trigger may update its table" {
	engine_use postgres
	external_build
	sql 'ALTER TABLE tally ADD hidden bigint NOT NULL DEFAULT 4'
	counters_build "$to_external; /id = .1 RETURNING/s/RETURNING n/RETURNING hidden AS n/"
	trigger copied UPDATE tally true 'UPDATE line SET n = new.n'
	gives 4 r2
	trigger stamped UPDATE tally 'new.hidden = 4' 'UPDATE public.tally SET hidden = 7 WHERE id = new.id'
	gives 5 U2
	run ! ./shop r2
	[[ $output == *'RETURNING may name a column that the struct of tally lacks'* ]]
}

@test "so it does if the trigger updates a view of that table" {
	engine_use postgres
	external_build
	sql 'ALTER TABLE tally ADD hidden bigint NOT NULL DEFAULT 4; CREATE VIEW shown AS SELECT * FROM tally'
	counters_build "$to_external; /id = .1 RETURNING/s/RETURNING n/RETURNING hidden AS n/"
	trigger stamped UPDATE tally 'new.hidden = 4' 'UPDATE shown SET hidden = 7 WHERE id = new.id'
	rows_reset
	run ! ./shop r2
	[[ $output == *'RETURNING may name a column that the struct of tally lacks'* ]]
}

@test "a subquery in SQLite's RETURNING cannot read what a trigger may write" {
	engine_use sqlite
	counters_build '/id = .1 RETURNING/s/RETURNING n/RETURNING (SELECT count(*) FROM post) AS n/'
	trigger copied UPDATE tally true 'UPDATE line SET n = new.n'
	gives 1 r2
	trigger noted UPDATE tally 'new.n = 1' 'INSERT INTO post VALUES (7)'
	rows_reset
	run ! ./shop r2
	[[ $output == *'RETURNING reads post, which a trigger may change'* ]]
}

@test "a trigger of SQLite may change a decimal" {
	engine_use sqlite
	sqlite3 owner.db 'CREATE TABLE tally (id INTEGER PRIMARY KEY, n bigint NOT NULL, other DECIMAL(5, 2) NOT NULL)'
	cell -q sqlite adopt shop owner.db
	counters_build "/case 'm'/d; s/.*int64_t other/cell_decimal other/; /cell.h>/{ p; s/cell.h/decimal.h/; }"
	rows_reset
	trigger priced UPDATE tally 'new.n > old.n' 'UPDATE tally SET other = other + 1.5 WHERE id = new.id'
	./shop i2 r1
	[ "$(sql 'SELECT sum(other) FROM tally')" = 3.0 ]

	# The statement's own value is still refused if SQLite would round it.
	sed -i 's/SET n = n + 1 WHERE id = .1")/SET n = n + 1, other = '"'0.1234567890123456789'"' WHERE id = $1")/; /UPDATE line/s/, other = [^ ]*//' shop.c
	cellc $flags -o shop shop.c $libs
	run ! ./shop e2
	[[ $output == *'tally.other stores doubles, and would round the decimal'* ]]
}

@test "a running program names the new trigger that skips its row" {
	engine_use sqlite
	counters_build
	rows_reset
	echo "CREATE TRIGGER lazy BEFORE UPDATE ON tally BEGIN SELECT raise(ignore); END;" >lazy.sql
	BETWEEN="sqlite3 $(cell sqlite path shop) <lazy.sql" run ! ./shop r2
	[[ $output == *'a rule or trigger of table tally makes the write change 0 rows'* ]]
}

# self_check: `other` follows the `n` of its own row, and no trigger exists
self_check() {
	extra=', UNIQUE (n), FOREIGN KEY (other) REFERENCES tally (n) ON UPDATE CASCADE' external_build
	counters_build "$to_external; /id = .1 RETURNING/s/RETURNING n/RETURNING other AS n/"
	sql 'INSERT INTO tally VALUES (1, 5, 5), (2, 9, 5)'
	[ "$(./shop r2 r2 | xargs)" = '5 5' ]
	run ! ./shop r1
	[[ $output == *'changes tally.other behind the statement'* ]]
}

@test "RETURNING does not show the work of PostgreSQL's ON UPDATE CASCADE" {
	engine_use postgres
	self_check
}

@test "nor that of SQLite's" {
	engine_use sqlite
	self_check
}

@test "on SQLite, the refusal names a cascade that changes a later row" {
	engine_use sqlite
	extra=', UNIQUE (n), FOREIGN KEY (other) REFERENCES tally (n) ON UPDATE CASCADE' external_build
	sql 'INSERT INTO tally VALUES (1, 5, 5), (2, 9, 5)'
	run ! ./shop R1
	[[ $output == *'a trigger or a cascade changes tally with id 2 before the exec writes it'* ]]
	[ "$(sql 'SELECT sum(n), sum(other) FROM tally')" = '14|10' ]
}
