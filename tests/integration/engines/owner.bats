#!/usr/bin/env bats
# A table that Cell did not make keeps its owner's defaults, triggers, cascades and collations.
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

# tables TYPE: that of a text which ignores case
tables() {
	echo "CREATE TABLE parent (id bigint NOT NULL PRIMARY KEY, mail $1 NOT NULL UNIQUE, state text DEFAULT 'new');
		CREATE TABLE child (id bigint NOT NULL PRIMARY KEY, parent bigint NOT NULL REFERENCES parent ON DELETE CASCADE);
		CREATE INDEX by_parent ON child (parent);
		CREATE TABLE person (id bigint NOT NULL PRIMARY KEY, mail text NOT NULL, name text NOT NULL, n_mails bigint NOT NULL);
		INSERT INTO parent VALUES (1, 'Ada', NULL), (9, 'Zoe', NULL);
		INSERT INTO child VALUES (1, 1), (2, 1), (3, 9); INSERT INTO person VALUES (1, 'a', 'A', 0);"
}

postgres_make() {
	engine_choose postgres
	engine_start
	sql "CREATE EXTENSION citext; $(tables citext)
		CREATE FUNCTION noted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.n_mails = new.n_mails + 1; RETURN new; END';
		CREATE TRIGGER noted BEFORE UPDATE OF mail ON person FOR EACH ROW EXECUTE FUNCTION noted()"
	to_engine='s/db::unique/&, db::type("citext")/; '$to_engine
}

sqlite_make() {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$(tables 'text COLLATE NOCASE') CREATE TRIGGER noted AFTER UPDATE OF mail ON person
		BEGIN UPDATE person SET n_mails = n_mails + 1 WHERE id = new.id; END"
	cell -q sqlite adopt shop owner.db
	sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
}

# check SED-SCRIPT
check() {
	sed "$1; $to_engine" "$BATS_TEST_DIRNAME/owner.c" >shop.c
	cellc $flags -o shop shop.c $libs
	{
		for name in defaults collation cascade columns; do ./shop "$name" 2>&1 || true; done
		sql 'SELECT state FROM parent WHERE id = 2'
		sql 'SELECT name, n_mails FROM person'
		./shop triggered
	} >found
	diff - found <<-END
		new
		OK
		1 NOT_FOUND 1 3
		new
		by update|0
		1
	END
}

@test "an external table of PostgreSQL" {
	postgres_make
	check ''
}

@test "an adopted table of PostgreSQL" {
	postgres_make
	check 's/(external = true)//'
}

@test "an external table of SQLite" {
	sqlite_make
	check ''
}

@test "an adopted table of SQLite" {
	sqlite_make
	# In a file that Cell keeps, only the declared references count.
	check 's/(external = true)//; s/db::index/&, db::ref("parent", on_delete = cascade)/'
}
