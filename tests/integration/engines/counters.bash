# The stories around counters.c share these helpers.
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

# engine_use ENGINE [SETTING]: the setting is PostgreSQL's
engine_use() {
	engine_choose "$1"
	[ "$1" != postgres ] || postgres_start "${@:2}"
	cell -q run "$1"
	[ "$1" = postgres ] || sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
}

# counters_build [SED-SCRIPT]
counters_build() {
	sed "${1:-}; $to_engine" "$BATS_TEST_DIRNAME/counters.c" >shop.c
	cellc $flags -o shop shop.c $libs
}

to_external='s/db::table/&(external = true)/; s/\[\[db::ref.*\]\]//'

# The same program, on tables of another owner.
external_build() {
	local id='id bigint NOT NULL PRIMARY KEY' n='bigint NOT NULL'
	local tables="CREATE TABLE tally ($id, n $n, other $n${extra:-}); CREATE TABLE post ($id);
		CREATE TABLE line ($id, tally $n REFERENCES tally ON DELETE CASCADE, n $n);
		CREATE TABLE reply ($id, post $n REFERENCES ${replies_to:-post} ON DELETE CASCADE)"
	if [ "$database" = postgres ]; then
		sql "$tables"
	else
		sqlite3 owner.db "$tables"
		cell -q sqlite adopt shop owner.db
	fi
	counters_build "$to_external"
}

# trigger NAME EVENT TABLE CONDITION STATEMENT
trigger() {
	if [ "$database" = sqlite ]; then
		sql "CREATE TRIGGER $1 ${timing:-AFTER} $2 ON $3 WHEN $4 BEGIN $5; END"
		return
	fi
	sql "CREATE FUNCTION $1() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN $5; RETURN coalesce(new, old); END';
		CREATE TRIGGER $1 ${timing:-AFTER} $2 ON $3 FOR EACH ROW WHEN ($4) EXECUTE FUNCTION $1()"
}

rows_reset() {
	sql 'DELETE FROM reply; DELETE FROM post; INSERT INTO post (id) VALUES (1); INSERT INTO reply (id, post) VALUES (1, 1);
		DELETE FROM line; DELETE FROM tally WHERE id = 3; DELETE FROM tally;
		INSERT INTO tally (id, n, other) VALUES (1, 0, 0), (2, 0, 0), (3, 0, 0);
		INSERT INTO line (id, tally, n) VALUES (1, 2, 0), (3, 3, 0); UPDATE tally SET n = 0 WHERE id = 2'
}

# counts_are <LINES: each has the tally 2 after some steps in plain SQL, and those steps
counts_are() {
	local wanted steps got n_wrong=0
	while read -r wanted steps; do
		rows_reset
		./shop $steps || true
		got=$(sql 'SELECT n + other FROM tally WHERE id = 2')
		[ "$got" != "$wanted" ] || continue
		echo "$steps: $got, and not $wanted"
		n_wrong=$((n_wrong + 1))
	done
	[ $n_wrong = 0 ]
}

adds() { echo "UPDATE tally SET n = n + $1 WHERE id = 2"; }
