#!/usr/bin/env bats
# A trigger sees no row that its transaction has deleted, by a cascade or otherwise.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load counters

trigger_drop() {
	sql "DROP TRIGGER $1$([ "$database" = sqlite ] || echo " ON $2; DROP FUNCTION $1")"
}

# after_check: the trigger of a parent counts all children
after_check() {
	trigger total DELETE tally 'old.id = 3' "$(adds '10 * (SELECT count(*) FROM line)')"
	counts_are <<-TXT
		10 d3
		11 i2 d3
		11 d3 i2
		20 P2 d3
		10 d3 P2
		10 D3 d3
	TXT
	trigger_drop total tally

	sql 'CREATE VIEW all_lines AS SELECT * FROM line'
	trigger total DELETE tally 'old.id = 3' 'DELETE FROM post'
	trigger far DELETE post true "$(adds '(SELECT count(*) FROM all_lines)')"
	sql 'DELETE FROM reply; DELETE FROM line; DELETE FROM tally; INSERT INTO tally VALUES (2, 0, 0), (3, 0, 0);
		INSERT INTO line VALUES (1, 2, 0), (3, 3, 0); DELETE FROM post; INSERT INTO post VALUES (1); UPDATE tally SET n = 0'
	./shop d3
	[ "$(sql 'SELECT n FROM tally')" = 1 ]
}

@test "PostgreSQL's AFTER DELETE trigger runs behind the cascade" {
	engine_use postgres
	counters_build
	after_check
}

@test "so does SQLite's" {
	engine_use sqlite
	counters_build
	after_check
	rows_reset
	run ! ./shop d3 u2
	[[ $output == *'a trigger would see the children of a deleted tally'* ]]
}

adopted_build() {
	local n='bigint NOT NULL'
	local -A columns=([tally]="n $n, other $n" [line]="tally $n, n $n")
	for table in "$@"; do
		sqlite3 owner.db "CREATE TABLE $table (id INTEGER PRIMARY KEY, ${columns[$table]})"
	done
	cell -q sqlite adopt shop owner.db
	counters_build "${edit:-}"
}

@test "so it does in adopted tables" {
	engine_use sqlite
	adopted_build tally line
	after_check
}

@test "so it does if only the parent is adopted" {
	engine_use sqlite
	adopted_build tally
	after_check
}

@test "so it does if only the child is adopted" {
	engine_use sqlite
	adopted_build line
	after_check
}

@test "SQLite refuses a deletion whose triggers need the children both before and behind it" {
	local other
	engine_use sqlite
	counters_build
	trigger total DELETE tally 'old.id = 3' "$(adds '(SELECT count(*) FROM line)')"
	for other in line tally; do
		timing=BEFORE trigger early DELETE $other true "$(adds '10 * (SELECT count(*) FROM line)')"
		rows_reset
		run ! ./shop d3
		[[ $output == *'an AFTER DELETE trigger of tally would see rows of line'*'delete those first'* ]]
		[ "$(sql 'SELECT count(*) FROM line')" = 2 ]
		./shop D3 d3
		trigger_drop early
	done
	timing=BEFORE trigger early DELETE tally 'old.id = 3' "$(adds 10)"
	trigger changed UPDATE line true "$(adds 100)"
	counts_are <<<'11 d3'
}

# later_check: the trigger of a new line counts posts and replies
later_check() {
	trigger seen INSERT line 'new.id = 2' \
		"$(adds '10 * (SELECT count(*) FROM post) + (SELECT count(*) FROM reply)')"
	counts_are <<-TXT
		0 x1 P2
		11 P2 x1
	TXT
	trigger followed DELETE reply true "$(adds 100)"
	counts_are <<-TXT
		100 x1 P2
		111 P2 x1
		101 x1 P2 i2
		112 P2 u2 x1
	TXT
	rows_reset
	run ! ./shop x1 P2 u2
	[[ $output == *'a trigger would see the children of a deleted post'*'behind the reads'* ]]
}

@test "a later write's trigger sees neither the parent nor its children, on PostgreSQL" {
	engine_use postgres
	counters_build
	later_check
}

@test "nor does it on SQLite" {
	engine_use sqlite
	counters_build
	later_check
}

# earlier_check: the table line is adopted, and its trigger reads tables that Cell made
earlier_check() {
	trigger seen INSERT line 'new.id = 2' 'UPDATE line SET n = (SELECT sum(n) FROM tally) WHERE id = 2'
	rows_reset
	./shop i1 P2 i1
	[ "$(sql 'SELECT n FROM line WHERE id = 2')" = 1 ]
	trigger_drop seen line
	trigger seen INSERT line 'new.id = 2' 'UPDATE line SET n = (SELECT count(*) FROM reply) WHERE id = 2'
	rows_reset
	./shop x1 P2
	[ "$(sql 'SELECT n FROM line WHERE id = 2')" = 0 ]
	rows_reset
	run ! ./shop x1 P2 u1
	[[ $output == *'would see the writes to '*' and line in another order'* ]]
}

@test "the trigger of an adopted table sees the earlier writes to Cell's tables" {
	engine_use sqlite
	adopted_build line
	earlier_check
}

@test "so it does on PostgreSQL" {
	engine_use postgres
	sql 'CREATE TABLE line (id bigint PRIMARY KEY, tally bigint NOT NULL, n bigint NOT NULL)'
	counters_build '/ref("tally"/s/\[\[.*\]\]//'
	earlier_check
}

# family_build: the replies belong to lines, which are adopted
family_build() {
	edit='s/ref("post"/ref("line"/' adopted_build line
}

family_reset() {
	sql 'DELETE FROM reply; DELETE FROM line; DELETE FROM tally; INSERT INTO tally VALUES (1, 0, 0), (2, 0, 0), (3, 0, 0);
		INSERT INTO line VALUES (1, 1, 0), (3, 3, 0); INSERT INTO reply VALUES (1, 1), (3, 3); UPDATE tally SET n = 0'
}

@test "the cascade goes on through an adopted child, before the parent's AFTER trigger" {
	engine_use sqlite
	family_build
	trigger total DELETE tally 'old.id = 3' "$(adds '(SELECT count(*) FROM reply)')"
	family_reset
	./shop d3
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 1 ]
}

@test "no trigger finds the adopted children of a later deletion gone" {
	engine_use sqlite
	family_build
	trigger total DELETE tally 'old.id = 3' "$(adds '(SELECT count(*) FROM line)')"
	family_reset
	run ! ./shop d3 d1
	[[ $output == *'a cascade changes the adopted table line before tally: delete the children first'* ]]
	./shop D3 d3 D1 d1
	[ "$(sql 'SELECT n FROM tally')" = 1 ]
}

@test "nor a row gone that one cascade clears, and a later one deletes" {
	engine_use sqlite
	counters_build 's/.*ref("post".*/&\nbool has_tally; [[db::ref("tally", on_delete = set_null)]] int64_t tally;/'
	trigger seen INSERT line 'new.id = 2' "$(adds '(SELECT count(*) FROM reply WHERE tally IS NULL)')"
	rows_reset
	sql 'UPDATE reply SET tally = 3'
	run ! ./shop d3 P2 x1
	[[ $output == *'a trigger would see a row of reply between two of its changes'* ]]
	./shop d3 P2
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 1 ]

	trigger cleared UPDATE reply 'new.tally IS NULL' "$(adds 100)"
	rows_reset
	sql 'UPDATE reply SET tally = 3'
	./shop d3 x1
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 100 ]
}

# orphan_check: the line 2 is put under the tally 2
orphan_check() {
	local steps
	counters_build
	for steps in 'd2 P2' 'd2 P2 p1'; do
		rows_reset
		run ! ./shop $steps
		[[ $output == *'line with id 2'*'behind a deletion'* ]]
		[ "$(sql 'SELECT count(*) FROM tally')" = 3 ]
	done
	./shop d2 P2 p2 d3
	[ "$(sql 'SELECT id FROM line ORDER BY id' | xargs)" = '1 2' ]
	./shop P4 d2
	[ "$(sql 'SELECT count(*) FROM line')" = 0 ]
}

@test "no cascade takes an adopted row that is written behind the deletion, on SQLite" {
	engine_use sqlite
	adopted_build line
	orphan_check
}

@test "nor on PostgreSQL" {
	engine_use postgres
	counters_build 's/ line {/ early {/; /db::exec(.UPDATE line/,+1d; /return lines\?_/d'
	sql 'CREATE TABLE line (id bigint PRIMARY KEY, tally bigint NOT NULL REFERENCES tally ON DELETE CASCADE, n bigint NOT NULL)'
	orphan_check
	# The read behind a trigger makes the write at once.
	timing=BEFORE trigger stamped INSERT line true 'new.n = 5'
	rows_reset
	run ! ./shop d2 P2 E3
	[[ $output == *'the writes to tally and line in another order'* ]]
}

# statement_check: the posts 1 and 2 go in one statement, also for a trigger that is new
statement_check() {
	rows_reset
	cat >late.sql <<-SQL
		CREATE FUNCTION late() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN $(adds '1 + 10 * (SELECT count(*) FROM post)'); RETURN NULL; END';
		CREATE TRIGGER late AFTER DELETE ON reply FOR EACH ROW EXECUTE FUNCTION late();
		INSERT INTO post VALUES (1), (2); INSERT INTO reply VALUES (1, 1), (2, 2);
	SQL
	BETWEEN="$PG_BIN/psql -Xqf late.sql" ./shop X1
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 2 ]
}

@test "PostgreSQL deletes all parents of an exec before the triggers of their children" {
	engine_use postgres
	counters_build
	statement_check
}

@test "so it does in the owner's tables" {
	engine_use postgres
	external_build
	statement_check
}

@test "PostgreSQL's BEFORE DELETE trigger sees a child that a later write deletes" {
	engine_use postgres
	counters_build
	timing=BEFORE trigger total DELETE tally 'old.id = 3' "$(adds '(SELECT count(*) FROM line)')"
	counts_are <<-TXT
		2 d3 D3 P2
		1 D3 d3 P2
	TXT
}

@test "a row comes back behind the cascade of its adopted parent" {
	engine_use sqlite
	adopted_build tally
	rows_reset
	run ! ./shop d3 P3 x1 Y2
	[[ $output == *'reply.post refers to the post with id 1'* ]]
	./shop d3 P3 x1
	[ "$(sql 'SELECT tally FROM line WHERE id = 3')" = 2 ]
}

@test "an external grandchild is written behind the deletion of another parent" {
	engine_use sqlite
	replies_to=line external_build
	counters_build 's/db::table/&(external = true)/; s/ref("post"/ref("line"/'
	rows_reset
	./shop D3 Y2
	[ "$(sql 'SELECT count(*) FROM reply')" = 2 ]
}

@test "an exec deletes from an external table behind a write to one of Cell's" {
	engine_use postgres
	sql 'CREATE TABLE post (id bigint PRIMARY KEY); CREATE TABLE reply (id bigint PRIMARY KEY, post bigint NOT NULL)'
	counters_build '/ \(post\|reply\) {/s/db::table/&(external = true)/; /ref("post"/s/\[\[.*\]\]//'
	counts_are <<<'1 i2 X1'
	[ "$(sql 'SELECT count(*) FROM post')" = 0 ]
}

# below_build: the owner's lines and replies hang below Cell's tallies, and no struct says so
below_build() {
	engine_use postgres
	counters_build 's/ line {/ early {/; s/ reply {/ soon {/; /db::exec(.UPDATE line/,+1d; /return \(lines\?\|reply\)_/d'
	sql 'CREATE TABLE line (id bigint PRIMARY KEY, tally bigint NOT NULL REFERENCES tally ON DELETE CASCADE, n bigint NOT NULL);
		CREATE TABLE reply (id bigint PRIMARY KEY, post bigint NOT NULL REFERENCES line ON DELETE CASCADE);
		INSERT INTO tally VALUES (1, 0, 0), (2, 0, 0); INSERT INTO line VALUES (1, 1, 0); INSERT INTO reply VALUES (1, 1)'
	counters_build '/ \(line\|reply\) {/s/db::table/&(external = true)/; s/\[\[db::ref.*\]\]//'
}

@test "no cascade of the owner takes a row that is written behind the deletion" {
	below_build
	run ! ./shop d1 Y2
	[[ $output == *'reply with id 2'*'behind a deletion'* ]]
	[ "$(sql 'SELECT count(*) FROM reply')" = 1 ]
}

@test "nor does a later write's trigger see the rows of that cascade" {
	below_build
	trigger followed DELETE line true 'PERFORM 1'
	trigger seen INSERT post true "$(adds '1 + (SELECT count(*) FROM reply)')"
	./shop d1 N1 i2
	[ "$(sql 'SELECT n FROM tally')" = 2 ]
}

@test "the search through triggers waits for no lock on other tables" {
	engine_use postgres
	counters_build
	trigger followed DELETE reply true "$(adds 100)"
	trigger added INSERT line true "$(adds 1)"
	sql 'CREATE TABLE far (n bigint DEFAULT abs(-1)); CREATE VIEW farther AS SELECT * FROM far'
	rows_reset
	"$PG_BIN/psql" -Xq -v ON_ERROR_STOP=1 <<-'SQL'
		BEGIN;
		LOCK far, farther;
		\! ./shop x1 P2
		COMMIT;
	SQL
	[ "$(sql 'SELECT n FROM tally WHERE id = 2')" = 101 ]
}

@test "no cascade with triggers takes a row of Cell's that is written behind the deletion" {
	engine_use postgres
	counters_build
	trigger followed DELETE line true 'PERFORM 1'
	rows_reset
	run ! ./shop d2 P2
	[[ $output == *'line with id 2'*'behind a deletion'* ]]
	./shop d3 P2 I1
	./shop P4 d2
	[ "$(sql 'SELECT count(*) FROM line')" = 0 ]
}

@test "a child that is put back below a deleted adopted parent is no orphan" {
	engine_use sqlite
	adopted_build tally
	rows_reset
	run ! ./shop d2 P1
	[[ $output == *'line.tally refers to the tally with id 2'* ]]
	./shop d2 p2 P1
}
