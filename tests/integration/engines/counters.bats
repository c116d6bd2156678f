#!/usr/bin/env bats
# The trigger of one row may count in another. No transaction may undo that.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load counters

counts_check() {
	trigger changed UPDATE line true "$(adds 100)"
	trigger added INSERT line true "$(adds 1000)"
	trigger removed DELETE line true "$(adds 10000)"
	trigger followed DELETE reply true "$(adds 100000)"
	counts_are <<-TXT
		101 I1 i2
		101 E1 e2
		101 I1 e2
		1001 P2 i2
		1001 P2 e2
		1001 P2 u2
		1001 i2 P2
		0 P2 p2
		1000 p2 P2
		1002 i2 P2 i2
		1001 p2 P2 i2
		10003 u2 D1 i2 u2
		11002 d3 m2 P2 m2
		10001 D1 i2
		10001 D1 e2
		10001 D1 u2
		10001 i2 D1
		10003 D1 i2 i1 i2 i2
		11001 P2 D1 i2
		11101 I1 P2 D1 i2
		10001 i2 d3
		10001 d3 i2
		10001 d3 u2
		10001 p2 d3 e2
		100001 x1 i2
		100001 x1 u2
		101001 P2 x1 u2
	TXT

	# No row is stored before the cascade is known, so the trigger's place among the writes is lost.
	for steps in 'd3 p2 P2 i2' 'd3 p2 P2 i2 u2'; do
		rows_reset
		run ! ./shop $steps
		[[ $output == *'a trigger changes tally with id 2, and the transaction writes that row too'* ]]
		[ "$(sql 'SELECT count(*) FROM line')" = 2 ]
	done

	trigger made INSERT line 'new.id = 9' 'INSERT INTO tally (id, n, other) VALUES (9, 5, 0)'
	rows_reset
	./shop D1 P9 i9
	[ "$(sql 'SELECT n FROM tally WHERE id = 9')" = 6 ]
	rows_reset
	./shop P9 d9
	[ "$(sql 'SELECT count(*) FROM tally WHERE id = 9')" = 0 ]

	trigger rolled UPDATE tally 'new.id = 1' "$(adds 10)"
	counts_are <<-TXT
		11 i1 i2
		11 e1 e2
		11 i1 e2
		11 i1 u2
		11 p1 i2
		12 i2 i1 i2
		12 u2 i1 u2
		10011 D1 i1 i2
	TXT
}

@test "a transaction loses nothing that a trigger of PostgreSQL has counted" {
	engine_use postgres
	counters_build
	counts_check
	rows_reset
	run ! ./shop d3 E1
	[[ $output == *'rolled of tally would see a changed key in a deleted row'*'delete it last'* ]]
	./shop E1 d3
}

@test "a transaction loses nothing that a trigger of SQLite has counted" {
	engine_use sqlite
	counters_build
	counts_check
}

cascade_check() {
	trigger followed DELETE reply true "$(adds 100)"
	counts_are <<-TXT
		101 x1 u2
		101 x1 e2
		102 u2 x1 u2
	TXT
}

@test "a read sees the trigger that a cascade of PostgreSQL's owner fires" {
	engine_use postgres
	external_build
	cascade_check
}

@test "a read sees the trigger that a cascade of SQLite's owner fires" {
	engine_use sqlite
	external_build
	cascade_check
}

# child_check: the line 3 has the parent 3
child_check() {
	counters_build
	trigger changed UPDATE line true "$(adds 100)"
	trigger removed DELETE line true "$(adds '10000 * (old.n + 1)')"
	trigger orphaned DELETE line 'old.tally = 3' "$(adds '(SELECT count(*) FROM tally WHERE id = 3)')"
	counts_are <<-TXT
		20100 I3 d3
		20101 I3 u2 d3
		10100 I1 d3
		20200 A1 D1
	TXT
}

@test "PostgreSQL's triggers see a write to a child, and then its cascade" {
	engine_use postgres
	child_check
	rows_reset
	run ! ./shop d3 I3
	[[ $output == *'a trigger changes line with id 3, and the transaction writes that row too'* ]]
}

@test "SQLite's triggers see a write to a child, and then its cascade" {
	engine_use sqlite
	child_check
	rows_reset
	run ! ./shop d3 I3
	[[ $output == *'a trigger would miss a write of a row of line that a cascade reaches'* ]]
}

# parent_check: the trigger of the tally 3 counts its lines
parent_check() {
	counters_build
	timing=BEFORE trigger archived DELETE tally 'old.id = 3' \
		"$(adds '(SELECT coalesce(sum(n + 10), 0) FROM line WHERE tally = 3)')"
	counts_are <<-TXT
		10 d3
		10 I1 d3
		11 I3 d3
		11 E3 d3
		10 d3 I1
		10 x1 I1 d3
		0 D3 d3
		11 u2 d3
	TXT
}

@test "PostgreSQL's trigger sees the children of the row that is deleted" {
	engine_use postgres
	parent_check
	counts_are <<<'11 x1 I3 d3'
	for read in A1 u2; do
		rows_reset
		run ! ./shop d3 $read
		[[ $output == *'archived of tally would see a changed key in a deleted row'*'delete it last'* ]]
	done

	# No read can tell the work of a trigger that writes nothing.
	sql 'DROP TRIGGER archived ON tally'
	timing=BEFORE trigger stamped 'UPDATE OR DELETE' tally true 'PERFORM now()'
	counts_are <<-TXT
		1 d3 u2
		1 d3 A4 i2
	TXT
}

@test "a trigger of SQLite leaves no orphan, and loses no child that it has moved" {
	local step event statement text before
	engine_use sqlite
	counters_build
	rows_reset
	before=$(sql 'SELECT * FROM tally; SELECT * FROM line')
	while IFS='|' read -r step event statement text; do
		timing=BEFORE trigger careless $event tally true "$statement"
		run ! ./shop $step
		[[ $output == *"$text"* ]]
		sql 'DROP TRIGGER careless'
		[ "$(sql 'SELECT * FROM tally; SELECT * FROM line')" = "$before" ]
	done <<-TXT
		i1|UPDATE|DELETE FROM tally WHERE id = 3|a trigger leaves line.tally without its tally
		i1|UPDATE|INSERT INTO line VALUES (9, 77, 0)|a trigger leaves line.tally without its tally
		d3|DELETE|UPDATE line SET tally = 3 WHERE id = 1|line.tally refers to the tally with id 3
		d3|DELETE|UPDATE line SET id = -id, tally = 1|a trigger changes line with id 3, which a cascade deletes
		d3|DELETE|UPDATE line SET tally = 1|a trigger changes line with id 3, which a cascade deletes
	TXT
	trigger careful UPDATE tally true 'INSERT INTO line VALUES (9, 1, 0); DELETE FROM line WHERE id = 3; DELETE FROM tally WHERE id = 3'
	./shop i1
	[ "$(sql 'SELECT id FROM line ORDER BY id' | xargs)" = '1 9' ]
}

@test "nor does it give a child another key, which set_null would miss" {
	engine_use sqlite
	counters_build '/ref("tally"/{ s/cascade/set_null/; s/^/bool has_tally;/; }'
	rows_reset
	timing=BEFORE trigger renumbered DELETE tally true 'UPDATE line SET id = -id'
	run ! ./shop d3
	[[ $output == *'line.tally refers to the tally with id 3'* ]]
}

@test "nor does it in an adopted table with a virtual column" {
	engine_use sqlite
	sqlite3 owner.db 'CREATE TABLE tally (twice AS (2 * n), n bigint NOT NULL, other bigint NOT NULL, id INTEGER PRIMARY KEY)'
	cell -q sqlite adopt shop owner.db
	counters_build
	rows_reset
	trigger careless UPDATE tally 'new.id = 1' 'DELETE FROM tally WHERE id = 3'
	trigger harmless UPDATE tally 'new.id = 2' 'UPDATE line SET n = n + 1'
	./shop i2
	run ! ./shop i1
	[[ $output == *'a trigger leaves line.tally without its tally'* ]]
}

# gap_check ENGINE: the line 2 has the number of the line 1, until that one gets another
gap_check() {
	engine_use "$1"
	counters_build '/of a line/s/db::counter/&, db::unique/'
	trigger added INSERT line true "$(adds 1000)"
	sql 'INSERT INTO tally VALUES (2, 0, 0); INSERT INTO line VALUES (1, 2, 0); UPDATE tally SET n = 0'
	run ! ./shop P2 u2 I1
	[[ $output == *'line with id 2: '* ]]
	./shop P2 I1 u2
	[ "$(sql 'SELECT n FROM tally')" = 1001 ]
}

@test "a read does not pass over a trigger of PostgreSQL while a rule is broken" {
	gap_check postgres
}

@test "a read does not pass over a trigger of SQLite while a rule is broken" {
	gap_check sqlite
}

@test "SQLite's trigger sees the children of the row that is deleted" {
	engine_use sqlite
	parent_check
	counts_are <<<'11 d3 u2'
	rows_reset
	run ! ./shop x1 I3 d3
	[[ $output == *'a trigger would miss a write of a row of line that a cascade reaches'* ]]
}

@test "a trigger for one column of Cell's table does not fire for another" {
	engine_use postgres
	counters_build
	rows_reset
	./shop i1 u1
	trigger picky 'UPDATE OF other' tally 'new.id = 1' "$(adds 10)"
	counts_are <<-TXT
		0 i1
		0 u1
		0 e1
		0 i1 p1
		0 D1 i1 P2
		10 m1
		20 m1 u1 p1
	TXT
	rows_reset
	run ! ./shop d3 A1
	[[ $output == *'picky of tally would see a changed key in a deleted row'* ]]
}

# later_row_check TEXT: the trigger of the line 1 changes the line 3
later_row_check() {
	rows_reset
	trigger stamped UPDATE line true "$(adds 1)"
	./shop I3 A1
	[ "$(sql 'SELECT n FROM line ORDER BY id' | xargs)" = '1 2' ]
	timing=BEFORE trigger carried UPDATE line 'new.id = 1' 'UPDATE line SET n = n + 100 WHERE id = 3'
	sql "DROP TRIGGER stamped$([ "$database" = sqlite ] || echo ' ON line')"
	./shop I1 A2
	run ! ./shop A1
	[[ $output == *"$1"* ]]
	[ "$(sql 'SELECT n FROM line ORDER BY id' | xargs)" = '2 103' ]
}

@test "an exec fails if a trigger changes one of its later rows, in Cell's SQLite table" {
	engine_use sqlite
	counters_build
	later_row_check 'changes line with id 3 before the exec writes it'
}

@test "the same holds in an owner's SQLite table" {
	engine_use sqlite
	external_build
	later_row_check 'changes line with id 3 before the exec writes it'
}

@test "the same holds for a BEFORE trigger of PostgreSQL" {
	engine_use postgres
	external_build
	later_row_check 'line with several rows'
}

@test "a failed commit frees its rows, although the program makes no further call" {
	engine_use postgres
	external_build
	rows_reset
	trigger changed UPDATE line true "$(adds 100)"
	AFTERWARDS="$PG_BIN/psql -Xqc 'SET lock_timeout = 10000' -c 'UPDATE line SET n = 7'" ./shop I1 u2 i9
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 200 ]
}

# statements_of STEP...: R for each row that the commit reads, and W for each that it writes
statements_of() {
	: >"$dir/pg.log"
	./shop "$@"
	grep -aoE 'BEGIN ISOLATION LEVEL SERIALIZABLE$|: SELECT xmin|: WITH was' "$dir/pg.log" |
		sed -n '/BEGIN/,$ { s/.*xmin/R/p; s/.*was/W/p; }' | paste -sd ''
}

@test "PostgreSQL is asked for the rows of all sums at once, unless one may change another" {
	engine_use postgres log_statement=all
	counters_build
	rows_reset
	[ "$(statements_of e1 E1 i2)" = RRRWWW ]

	# The owner's own reference follows a changed sum.
	sql 'DELETE FROM tally WHERE id > 1; UPDATE tally SET n = 7; INSERT INTO line VALUES (1, 1, 7);
		ALTER TABLE tally ADD UNIQUE (n);
		ALTER TABLE line ADD FOREIGN KEY (n) REFERENCES tally (n) ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED;
		INSERT INTO tally VALUES (2, 9, 0)'
	./shop e1 I1
	[ "$(sql 'SELECT n FROM line')" = 9 ]
}
