#!/usr/bin/env bats
# A migration drops or changes nothing that Cell did not make.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
}

teardown() {
	postgres_stop
	node_stop
}

# build MEMBERS [ATTRIBUTES]: a program with the table bill, and with $types
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		${types:-}
		struct [[postgres::table ${2:-}]] bill { $1 };
		int main(void) { return 0; }
	C
	cellc --start $flags -o shop shop.c $libs
}

# advice_follow: run each statement that the refusal names
advice_follow() { sql "$(grep -o '`[A-Z][^`]*`' <<<"$output" | tr -d '`' | sed 's/$/;/')"; }
rules() {
	sql "SELECT conname || pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'bill'::regclass
		UNION SELECT indexdef FROM pg_indexes WHERE tablename = 'bill' ORDER BY 1"
}

key='[[postgres::key]] int32_t id;'

@test "a dropped column takes no rule of a child table along" {
	build "$key int32_t x;"
	sql 'CREATE TABLE kid (z int, CONSTRAINT sane CHECK (x < z), UNIQUE (x, z)) INHERITS (bill)'
	run ! build "$key" ', postgres::dropped("x")'
	[[ $output == *'constraint sane on table kid'* ]]
	advice_follow
	build "$key" ', postgres::dropped("x")'
}

@test "a new type does not reset a column's storage or compression" {
	build "$key [[postgres::varchar(5)]] const char *code;"
	sql 'ALTER TABLE bill ALTER code SET STORAGE MAIN, ALTER code SET COMPRESSION pglz'
	run ! build "$key [[postgres::varchar(9)]] const char *code;"
	[[ $output == *'its storage settings'* ]]
	advice_follow
	build "$key [[postgres::varchar(9)]] const char *code;"
}

@test "a widened column keeps its default, its collation and its sequence" {
	sql "CREATE TABLE bill (id serial PRIMARY KEY, days int NOT NULL DEFAULT 3,
		a varchar(5) COLLATE \"POSIX\" NOT NULL DEFAULT 'a', b numeric(4,2) NOT NULL DEFAULT 4.99,
		c varchar(5) NOT NULL DEFAULT 'c')"
	build "$key"' int32_t days; [[postgres::varchar(5)]] const char *a;
		[[postgres::numeric(4,2)]] const char *b; [[postgres::varchar(5)]] const char *c;'
	build '[[postgres::key, postgres::serial]] int64_t id; int64_t days; [[postgres::varchar(9)]] const char *a;
		[[postgres::numeric(6,2)]] const char *b; const char *c;'
	sql "SELECT setval('bill_id_seq', 5000000000)"
	run -0 sql 'INSERT INTO bill DEFAULT VALUES RETURNING *, pg_collation_for(a), pg_collation_for(c)'
	[ "$output" = '5000000001|3|a|4.99|c|"POSIX"|"default"' ]
}

@test "a default that was made by hand outlasts one of the struct" {
	sql 'CREATE TABLE bill (id int PRIMARY KEY, days int NOT NULL DEFAULT 3)'
	build "$key int32_t days;"
	build "$key [[postgres::default(5)]] int32_t days;"
	build "$key int32_t days; bool has_n; int32_t n;"
	[ "$(sql 'INSERT INTO bill VALUES (1) RETURNING days')" = 3 ]
}

@test "a column does not lose its domain" {
	sql 'CREATE DOMAIN year AS int CHECK (VALUE > 1900); CREATE TABLE bill (id int PRIMARY KEY, y year NOT NULL)'
	build "$key int32_t y;"
	run ! build "$key int64_t y;"
	[[ $output == *'domain year'* ]]
	advice_follow
	build "$key int64_t y;"
}

@test "a serial key of Cell is widened, and an enum gets another type while no row has it" {
	types='enum kind { A, B };'
	kind() { echo "[[postgres::enum(\"$1\"), postgres::default(B)]] enum kind kind;"; }
	build "[[postgres::key, postgres::serial]] int32_t id; $(kind one)"
	build "[[postgres::key, postgres::serial]] int32_t id; $(kind two)"
	sql 'INSERT INTO bill DEFAULT VALUES'
	wide='[[postgres::key, postgres::serial]] int64_t id;'
	build "$wide $(kind two)"
	sql "SELECT setval('bill_id_seq', 5000000000)"
	[ "$(sql 'INSERT INTO bill DEFAULT VALUES RETURNING *')" = '5000000001|B' ]
	run ! build "$wide $(kind three)"
	[[ $output == *'was two and cannot become three'*"keep 'kind' as it was"* ]]

	types='enum kind { A, C [[postgres::renamed(from = "B")]] };'
	run ! build "$wide [[postgres::enum(\"two\")]] enum kind kind;"
	[[ $output == *'postgres::renamed has no effect'*'keep B'* ]]
}

@test "a column goes only with what is about it alone" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL, b int NOT NULL DEFAULT 1 CHECK (b > 0) UNIQUE,
			twice int GENERATED ALWAYS AS (2 * b) STORED, CONSTRAINT pair UNIQUE (a, b), CONSTRAINT sane CHECK (a < b),
			CONSTRAINT apart EXCLUDE USING gist (int4range(a, b) WITH &&));
		CREATE INDEX part ON bill (a) WHERE b = 1; CREATE STATISTICS stat ON a, b FROM bill;
		CREATE VIEW seen AS SELECT b FROM bill"
	build "$key int32_t a; int32_t b;"
	run ! build "$key int32_t a;" ', postgres::dropped("b")'
	for name in twice pair sane apart part stat seen; do [[ $output == *" $name"* ]]; done
	[[ $output != *bill_b_* ]]
	advice_follow
	build "$key int32_t a;" ', postgres::dropped("b")'
}

@test "a computed column is not made anew under an index that was made by hand" {
	twice='[[postgres::computed(a * 2), postgres::index]] int64_t twice;'
	build "$key int32_t a; $twice"
	sql 'CREATE UNIQUE INDEX mine ON bill (twice)'
	run ! build "$key int64_t a; $twice"
	[[ $output == *'index mine'* && $output != *bill_twice* ]]
	advice_follow
	build "$key int64_t a; $twice"
}

@test "an adopted table loses only the indexes and foreign keys that Cell has added" {
	sql 'CREATE TABLE city (id int PRIMARY KEY);
		CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL REFERENCES city ON UPDATE CASCADE DEFERRABLE,
			b int NOT NULL UNIQUE, c int NOT NULL, d int NOT NULL);
		CREATE INDEX ON bill (c) WHERE c > 0; CREATE INDEX whole ON bill (c)'
	before=$(rules)
	ref='[[postgres::ref("city")]]'
	rest='[[postgres::unique]] int32_t b; [[postgres::index]] int32_t c;'
	build "$key $ref int32_t a; $rest int32_t d;"
	build "$key int32_t a; int32_t b; int32_t c; $ref [[postgres::unique]] int32_t d;"
	[[ $(rules) == *bill_d_fkey* && $(rules) == *bill_d_key* ]]
	build "$key $ref int32_t a; $rest [[postgres::renamed(from = \"d\")]] int32_t e;"
	[ "$(rules)" = "$before" ]

	cascade="$key [[postgres::ref(\"city\", on_delete = cascade)]] int32_t a; $rest int32_t e;"
	run ! build "$cascade"
	advice_follow
	build "$cascade"
	[[ $(rules) == *'ON DELETE CASCADE'* ]]
}

@test "an index with the mark of format 1 is Cell's" {
	sql 'CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL)'
	sql "$(cat "$CELL_TOP/tests/formats/postgres-made-1.sql")"
	build "$key [[postgres::index]] int32_t a;"
	build "$key int32_t a;"
	[[ $(rules) != *bill_a_idx* ]]
}

@test "a NOT NULL that was made by hand outlasts one of the struct" {
	required() { sql "SELECT string_agg(attname, ' ') FROM pg_attribute WHERE attrelid = 'bill'::regclass AND attnum > 1 AND attnotnull"; }
	sql 'CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL, b int)'
	before=$(rules)
	build "$key bool has_a; int32_t a; bool has_b; int32_t b;"
	build "$key int32_t a; int32_t b;"
	[ "$(required)" = 'a b' ]
	run -0 build "$key bool has_c; [[postgres::renamed(from = \"a\")]] int32_t c; bool has_b; int32_t b;"
	[ "$(required)" = c ]
	[ "$(rules)" = "$before" ]
	[[ $output == *'kept the NOT NULL of c'* ]]
	advice_follow
	[ "$(required)" = '' ]
}

@test "a NOT NULL with the mark of format 1 stays" {
	build "$key int32_t a;"
	sql "$(cat "$CELL_TOP/tests/formats/postgres-not-null-1.sql")"
	build "$key bool has_a; int32_t a;"
	run ! sql 'INSERT INTO bill VALUES (1, NULL)'
	[[ $(rules) != *CHECK* ]]
}

@test "an empty adopted table keeps its primary key" {
	sql 'CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL)'
	build "$key int32_t a;"
	other='int32_t id; [[postgres::key]] int32_t a;'
	run ! build "$other"
	advice_follow
	before=$(rules)
	build "$other"
	build "$key int32_t a;"
	[ "$(rules)" = "$before" ]
}

@test "a default that was changed by hand stays, also in a table of Cell" {
	defaults() { sql 'DELETE FROM bill; INSERT INTO bill (id) VALUES (1) RETURNING a, b, c' | tail -1; }
	with() { echo "[[postgres::default($1)]] ${3:-int32_t} $2;"; }
	build "$key int32_t a; $(with 1 b) $(with 1 c)"
	sql 'ALTER TABLE bill ALTER a SET DEFAULT 3, ALTER b SET DEFAULT 3, ALTER c SET DEFAULT 0 + 1'
	run -0 build "$key $(with 5 a) $(with 5 b) $(with 5 c)"
	[ "$(defaults)" = '3|3|5' ]
	[[ $output == *'kept the default of a'*'kept the default of b'* ]]

	wide="$key $(with 5 a) $(with 5 b int64_t) $(with 6 c int64_t)"
	run ! build "$wide"
	[[ $output == *"changing 'b' would remove its default 3"* ]]
	advice_follow
	build "$wide"
	[ "$(defaults)" = '3|5|6' ]
}

@test "new partitions keep a table's grants, and lose nothing of its columns" {
	members="$key bool has_a; int32_t a; [[postgres::default(2)]] int32_t b;"
	grants() { sql "SELECT relacl, (SELECT array_agg(attacl::text) FROM pg_attribute WHERE attrelid = c.oid) FROM pg_class c WHERE relname = 'bill'"; }
	build "$members"
	sql "CREATE ROLE reader; CREATE ROLE other; GRANT SELECT ON bill TO reader WITH GRANT OPTION;
		GRANT UPDATE (a) ON bill TO PUBLIC; ALTER DEFAULT PRIVILEGES GRANT DELETE ON TABLES TO other;
		ALTER TABLE bill ALTER a SET NOT NULL, ALTER b SET DEFAULT 3, SET (fillfactor = 50);
		COMMENT ON COLUMN bill.b IS 'days'; ALTER TABLE bill OWNER TO other"
	run ! build "$members" '(shard_by = "id")'
	for lost in 'NOT NULL of a' 'default of b' 'comment of b' 'storage settings' owner; do [[ $output == *"$lost"* ]]; done
	sql 'ALTER TABLE bill ALTER a DROP NOT NULL, ALTER b DROP DEFAULT, RESET (fillfactor); COMMENT ON COLUMN bill.b IS NULL;
		ALTER TABLE bill OWNER TO CURRENT_USER'
	before=$(grants)
	build "$members" '(shard_by = "id")'
	[ "$(grants)" = "$before" ]
	[ "$(sql "SELECT has_table_privilege('other', 'bill_0', 'DELETE')")" = f ]
}

@test "an adopted table loses only the defaults that Cell has set, as format 1 marks them" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, a int NOT NULL, b text NOT NULL, c int NOT NULL DEFAULT 3,
		d int NOT NULL DEFAULT COALESCE(4))"
	defaults() { sql "SELECT string_agg(attname, ' ') FROM pg_attribute WHERE attrelid = 'bill'::regclass AND atthasdef"; }
	plain="$key int32_t a; const char *b; int32_t c; int32_t d;"
	build "$plain"
	sql "$(cat "$CELL_TOP/tests/formats/postgres-default-1.sql")"
	for text in "it's, one" two; do
		build "$key [[postgres::default(1)]] int32_t a; [[postgres::default(\"$text\")]] const char *b;
			[[postgres::default(3)]] int32_t c; [[postgres::default(4)]] int32_t d;"
		[ "$(sql 'DELETE FROM bill; INSERT INTO bill VALUES (1) RETURNING *')" = "1|1|$text|3|4" ]
	done
	run -0 build "$key int32_t a; const char *b; [[postgres::default(7)]] int32_t c; int32_t d;"
	[[ $output == *'kept the default of c'* ]]
	build "$plain bool has_n; int32_t n;"
	[ "$(defaults)" = 'c d' ]
	[ "$(sql "INSERT INTO bill VALUES (2, 2, '') RETURNING c")" = 3 ]
}

@test "a key or an index of Cell does not take the settings of others along" {
	build "$key int32_t a; [[postgres::unique]] int32_t b;"
	sql "ALTER TABLE bill CLUSTER ON bill_pkey, REPLICA IDENTITY USING INDEX bill_b_key;
		COMMENT ON CONSTRAINT bill_pkey ON bill IS 'mine'; COMMENT ON INDEX bill_b_key IS 'goes'"
	other="$key [[postgres::key]] int32_t a; int32_t b;"
	run ! build "$other"
	for lost in 'replica identity' CLUSTER 'constraint bill_pkey'; do [[ $output == *"$lost"* ]]; done
	[[ $output != *bill_b_key* ]]
	advice_follow
	build "$other"
}

@test "a new member adopts the column that its table has" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, note text); INSERT INTO bill VALUES (1, 'kept')"
	build "$key"
	run ! build "$key bool has_note; int32_t note;"
	[[ $output == *'and text in table'* ]]
	run -0 build "$key bool has_note; const char *note;"
	[[ $output == *'adopted column note'* ]]
	[ "$(sql 'SELECT note FROM bill')" = kept ]
}

@test "a default of Cell's table that the struct declares later is taken over with a word" {
	build "$key int32_t a;"
	sql 'ALTER TABLE bill ALTER a SET DEFAULT 3'
	run -0 build "$key [[postgres::default(3)]] int32_t a;"
	[[ $output == *'goes when the struct loses it'* ]]
}

@test "an adopted table loses a column only by name, also an empty one" {
	sql 'CREATE TABLE bill (id int PRIMARY KEY, note text); INSERT INTO bill VALUES (1, NULL)'
	build "$key bool has_note; const char *note;"
	run ! build "$key bool has_z; int32_t z;"
	[[ $output == *'postgres::dropped("note")'* ]]
	build "$key bool has_z; int32_t z;" ', postgres::dropped("note")'
}

@test "new partitions lose no tuning, and any name serves for a column" {
	members="$key int32_t s;"
	build "$members"
	sql 'ALTER TABLE bill ALTER s SET STATISTICS 50, ALTER id SET (n_distinct = 5); ALTER INDEX bill_pkey SET (fillfactor = 60)'
	run ! build "$members" '(shard_by = "id")'
	[[ $output == *'statistics settings of s'* && $output == *'statistics settings of id'* ]]
	sql 'ALTER TABLE bill ALTER s SET STATISTICS -1, ALTER id RESET (n_distinct)'
	run ! build "$members" '(shard_by = "id")'
	[[ $output == *'fillfactor of index bill_pkey'* ]]
	advice_follow
	build "$members" '(shard_by = "id")'
}

@test "new partitions lose nothing of a table's storage, parent or sequence" {
	members='[[postgres::key, postgres::serial]] int32_t id; const char *note;'
	build "$members"
	sql 'CREATE TABLE paper (); ALTER TABLE bill SET (toast.autovacuum_enabled = false), SET UNLOGGED,
		FORCE ROW LEVEL SECURITY, INHERIT paper, ALTER id SET INCREMENT 10'
	run ! build "$members" '(shard_by = "id")'
	for lost in TOAST UNLOGGED FORCE parent 'sequence'; do [[ $output == *"$lost"* ]]; done
	sql 'ALTER TABLE bill RESET (toast.autovacuum_enabled), SET LOGGED, NO FORCE ROW LEVEL SECURITY,
		NO INHERIT paper, ALTER id SET INCREMENT 1'
	for pair in 'GRANT USAGE ON bill_id_seq TO PUBLIC|REVOKE USAGE ON bill_id_seq FROM PUBLIC' \
		"COMMENT ON SEQUENCE bill_id_seq IS 'mine'|COMMENT ON SEQUENCE bill_id_seq IS NULL" \
		'ALTER TABLE bill ALTER id SET START 700|ALTER TABLE bill ALTER id SET START 1'; do
		sql "${pair%|*}"
		run ! build "$members" '(shard_by = "id")'
		[[ $output == *'of the sequence of id'* ]]
		sql "${pair#*|}"
	done
	sql 'ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO PUBLIC'
	build "$members" '(shard_by = "id")'
	[ "$(sql "SELECT pg_get_serial_sequence('bill', 'id')")" = public.bill_id_seq ]
}

@test "a member that cannot adopt the column of its name is refused with advice" {
	build "$key"
	sql 'ALTER TABLE bill ADD h int'
	run ! build "$key bool has_h; int32_t h;"
	[[ $output == *'give the member another name'* ]]
}

@test "partitions and sequences get only the default grants that the table has" {
	members='[[postgres::key, postgres::serial]] int32_t id; [[postgres::key]] cell_time at;'
	may() { sql "SELECT string_agg(rolname || ' ' || relname, ', ' ORDER BY rolname, relname) FROM pg_class, pg_roles
		WHERE relname LIKE 'bill%' AND rolname IN ('dump', 'guest') AND CASE relkind WHEN 'S' THEN has_sequence_privilege(rolname, pg_class.oid, 'USAGE')
		WHEN 'r' THEN has_table_privilege(rolname, pg_class.oid, 'SELECT') END"; }
	sql 'CREATE ROLE dump; CREATE ROLE guest; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO dump'
	build "$members"
	sql "INSERT INTO bill (at) VALUES ('2001-01-09'); ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
		ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO guest"
	build "$members" '(partitions = "by_month(at)")'
	cell -q db put postgres:shop/bill id=9 at=2001-02-09T00:00:00Z
	[ "$(may)" = 'dump bill_2001_01, dump bill_2001_02' ]
}

@test "a trigger that hides its columns needs its owner's word" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, note text NOT NULL, at timestamptz)"
	build "$key const char *note;"
	renamed='[[postgres::renamed(from = "note")]] const char *memo;'
	# trigger BODY
	trigger() {
		sql "CREATE OR REPLACE FUNCTION tidy() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN $1; RETURN NEW; END \$\$;
			CREATE OR REPLACE TRIGGER tidy BEFORE UPDATE ON bill FOR EACH ROW EXECUTE FUNCTION tidy()"
	}
	sql "CREATE FUNCTION run(q text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE q; END'"
	for body in "NEW.at := to_jsonb(NEW) ->> ('no' || 'te')" 'INSERT INTO past SELECT OLD.*' "PERFORM run('SELECT no' || 'te')"; do
		trigger "$body"
		run ! build "$key $renamed"
		[[ $output == *"renaming 'note' may break the trigger tidy: Cell cannot tell"* ]]
	done
	advice_follow
	build "$key $renamed"
	# The word was about one column.
	run ! build "$key" ', postgres::dropped("memo")'
	[[ $output == *"dropping 'memo' may break"* ]]
	trigger "IF NEW IS DISTINCT FROM OLD AND TG_OP <> 'new' THEN /* a new time */ NEW.at := now(); END IF"
	build "$key" ', postgres::dropped("memo")'
}

@test "a function that builds a column's name fails aloud, or needs its owner's word" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, note text NOT NULL); INSERT INTO bill VALUES (1, 'a');
		CREATE FUNCTION loud(c text) RETURNS void LANGUAGE plpgsql AS \$\$ BEGIN EXECUTE format('SELECT %I FROM bill', c); END \$\$;
		CREATE FUNCTION whole() RETURNS jsonb LANGUAGE sql AS 'SELECT to_jsonb(b) FROM bill b';
		CREATE FUNCTION caught(c text) RETURNS void LANGUAGE plpgsql AS \$\$ BEGIN
			EXECUTE format('SELECT %I FROM bill', c); EXCEPTION WHEN others THEN END \$\$;
		CREATE FUNCTION given(t regclass, c text) RETURNS void LANGUAGE plpgsql AS \$\$ BEGIN
			EXECUTE format('SELECT %I FROM %s', c, t); EXCEPTION WHEN others THEN END \$\$;
		CREATE FUNCTION other(n int) RETURNS void LANGUAGE plpgsql AS \$\$ BEGIN
			EXECUTE 'SELECT 1'; EXCEPTION WHEN others THEN END \$\$;
		CREATE FUNCTION field(c text) RETURNS text LANGUAGE sql AS 'SELECT to_jsonb(b) ->> c FROM bill b'"
	build "$key const char *note;"
	renamed='[[postgres::renamed(from = "note")]] const char *memo;'
	for name in caught field given; do
		run ! build "$key $renamed"
		[[ $output == *"renaming 'note' may break the function "*"$name("*"text)"* ]]
		advice_follow
	done
	build "$key $renamed"
	run ! sql "SELECT loud('note')"
	[[ $output == *'column "note" does not exist'* ]]
	[ "$(sql "SELECT field('note') IS NULL")" = t ]
}

@test "a column does not change under a trigger or a function that names it as text" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, n int NOT NULL, note text NOT NULL, words tsvector);
		CREATE FUNCTION tidy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.Note := trim(NEW.Note) || NEW.n; RETURN NEW; END';
		CREATE TRIGGER tidy BEFORE INSERT ON bill FOR EACH ROW EXECUTE FUNCTION tidy()"
	build "$key int32_t n; const char *note;"
	key="$key int64_t n;" renamed='[[postgres::renamed(from = "note")]] const char *memo;'
	build "$key const char *note;"
	run ! build "$key $renamed"
	[[ $output == *"renaming 'note' could break the trigger tidy"* ]]
	run ! build "$key" ', postgres::dropped("note")'
	[[ $output == *"dropping 'note' could break the trigger tidy"* ]]
	run ! build "$key [[postgres::encrypted]] const char *note;"
	[[ $output == *"encrypting 'note' could break the trigger tidy"* ]]
	run ! build "$key size_t n_note; const uint8_t *note;"
	[[ $output == *"changing the type of 'note' could break the trigger tidy"* ]]

	sql "DROP TRIGGER tidy ON bill; CREATE TRIGGER words BEFORE INSERT ON bill FOR EACH ROW
		EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', note)"
	run ! build "$key $renamed"
	[[ $output == *'the trigger words'* ]]
	sql "DROP TRIGGER words ON bill; CREATE FUNCTION notes() RETURNS text LANGUAGE sql AS 'SELECT max(note) FROM bill'"
	run ! build "$key $renamed"
	[[ $output == *'the function notes()'* ]]

	# These follow a new name, and stand against the other changes.
	sql "DROP FUNCTION notes; CREATE VIEW notes AS SELECT note FROM bill; CREATE POLICY own ON bill USING (note <> '');
		CREATE INDEX low ON bill (lower(note)); ALTER TABLE bill ADD CONSTRAINT short CHECK (length(note) < 9)"
	run ! build "$key [[postgres::encrypted]] const char *note;"
	[[ $output == *'constraint short'*'index low'*'policy own'*'view notes'* ]]
	run ! build "$key" ', postgres::dropped("note")'
	[[ $output == *'policy own'*'view notes'* ]]
	build "$key $renamed"
	[[ $(rules) == *'lower(memo)'*'length(memo)'* ]]
}

@test "a column of an adopted table does not become personal under the owner's index" {
	sql 'CREATE TABLE bill (id int PRIMARY KEY, mail text NOT NULL); CREATE UNIQUE INDEX low ON bill (lower(mail))'
	build "$key const char *mail;"
	run ! build "$key [[security::pii]] const char *mail;" ', security::subject(id)'
	[[ $output == *"'mail' would remove index low"* ]]
}

@test "the floats of an adopted table become doubles, and keep its numbers" {
	sql "CREATE TABLE bill (id int PRIMARY KEY, n int NOT NULL, x real NOT NULL, xs real[] NOT NULL, box jsonb NOT NULL)"
	members() { echo "$key int32_t n; $1 x; size_t n_xs; const $1 *xs; struct box { $1 side; int32_t n; } box;"; }
	build "$(members float)"
	sql "ALTER TABLE bill ALTER x TYPE float8; INSERT INTO bill VALUES (1, 0, 52.520008123, '{0.5}', '{\"side\": 0.123456789012}')"
	cell db put postgres:shop/bill id=1 n=2
	run ! cell db put postgres:shop/bill id=1 'box={"side": 0.123456789012, "n": 1}'
	[[ $output == *"the write would round a stored number in 'box'"* ]]
	[ "$(sql 'SELECT n, x, box FROM bill')" = '2|52.520008123|{"side": 0.123456789012}' ]
	build "$(members double)"
	[[ $(cell db get postgres:shop/bill 1) == *52.520008123*0.5*0.123456789012* ]]
}
