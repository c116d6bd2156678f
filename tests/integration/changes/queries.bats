#!/usr/bin/env bats
# Changes to tables that a program names in its own SQL.
# shellcheck disable=SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	site_start
	case $BATS_TEST_DESCRIPTION in
	celldb:*) engine_choose celldb ;;
	SQLite:*) engine_choose sqlite ;;
	*) engine_choose postgres ;;
	esac
	engine_start
}

teardown() {
	[ -z "${caller:-}" ] || kill "$caller" || true
	engine_stop
	site_stop
}

# shop_write SED-SCRIPT [CELL]
shop_write() {
	sed -e "$1" -e "$to_engine" <<-'C' | site_program "${2:-shop}"
		struct [[db::table]] track {
			[[db::key]] int64_t id;
			[[db::default("x")]] const char *composer;
			[[db::default(0)]] int32_t ms;
			/* members */
		};
		[[db::query("SELECT count(composer) FROM track")]] int known(struct cell_call *call, int64_t *ret);
		[[db::exec("UPDATE track SET ms = 1 WHERE ms < 0")]] int mend(struct cell_call *call, uint64_t *ret_n);
		[[cell::handler]] static int work(struct cell_call *call)
		{
			int err = track_put(call, &(struct track){ .id = 1 });

			err = err ?: known(call, &(int64_t){ 0 });
			err = err ?: mend(call, &(uint64_t){ 0 });
			return err;
		}
	C
}

# The node that builds is fresh, and has a server of its own.
build() {
	site_builder_start
	(
		export CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state
		dir=$builder PG_PID=
		trap engine_stop EXIT
		engine_start
		site_builder cell -q build --fix -- -s
	)
	site_builder_stop
}

shop_build() {
	shop_write "$@"
	build
}

shop_begin() {
	shop_build "${1:-}"
	site_deploy -q
	cell -q call shop work
	cp -a shop ../first
}

# Go back to the source and the lock of the first version.
shop_revert() {
	rm -r shop
	cp -a ../first shop
}

# under_load COMMAND...: no call of the shop may fail meanwhile
under_load() {
	rm -f ../stop
	steady_caller shop cell.shop.v1.Shop/Work '' 1 10 ../stop 3>&- &
	caller=$!
	"$@" --wait 500ms
	touch ../stop
	wait "$caller"
	caller=
}

says() { [[ $output == *"$1"* ]] || { echo "not '$1': $output"; false; }; }

# refused TEXT COMMAND...
refused() {
	run -1 "${@:2}"
	says "$1"
	says '--accept old-version'
	cell -q call shop work
}

to_writer='s/composer/writer/; s/db::default("x")/&, db::renamed(from = "composer")/'
to_length='s/\<ms\>/length/g; s/db::default(0)/&, db::renamed(from = "ms")/'
to_song='s/\<track/song/g'
no_query='/known/d'
star='s/count(composer) FROM track/* FROM track WHERE id = 1/
	s/int64_t \*ret)/struct track *ret)/; s/(int64_t){ 0 }/(struct track){ 0 }/'
add_year='s|/\* members|[[db::default(0)]] int32_t year; &|'

@test "a renamed column that a query names is refused, and the steps work" {
	shop_begin
	shop_build "$to_writer"
	refused 'SELECT count(composer) FROM track' site_deploy --check
	refused 'renames track.composer to writer' site_deploy --plan
	refused 'first deploy the running source of shop without that statement' site_deploy
	sql 'SELECT composer FROM track'

	shop_revert
	shop_build "$no_query"
	site_deploy
	shop_build "$to_writer"
	under_load site_deploy
	under_load site_undo
}

@test "an undo to a query with a column's former name is refused, and its advice works" {
	shop_begin
	shop_build "$to_writer"
	run -0 site_deploy --plan --accept old-version
	says 'table track (cannot be undone)'
	site_deploy --accept old-version
	refused '[[postgres::renamed(from = "writer")]]' site_undo

	shop_build 's/db::default("x")/&, db::renamed(from = "writer")/'
	site_deploy --accept old-version
	cell -q call shop work
}

@test "a second undo, to a query with a column's former name, is refused too" {
	shop_begin
	shop_build "$no_query"
	site_deploy
	shop_build "$no_query; $to_writer"
	site_deploy
	site_undo
	refused 'track.composer keeps its new name writer' site_undo --to 1
}

@test "a renamed column that an exec reads, or a renamed table, is refused" {
	shop_begin
	shop_build "$to_length"
	refused 'renames track.ms to length' site_deploy

	shop_build "$to_song"
	site_add renamed 'table.track = song'
	refused 'renames the table track to song' site_deploy
	site_deploy --accept old-version
	refused 'renames the table song to track' site_undo
	site_undo --accept old-version
	cell -q call shop work
}

@test "a table that moves under a new name is refused, and under its own it passes" {
	shop_begin
	site_program shop <<<'[[cell::handler]] static int work(struct cell_call *) { return 0; }'
	site_cells feed shop
	site_add renamed 'table.shop/track = feed/song'
	shop_build "$to_song" feed
	refused 'renames the table track to song' site_deploy

	site_cells feed shop
	site_add renamed 'table.shop/track = feed/track'
	shop_build '' feed
	under_load site_deploy
}

@test "a renamed column that another cell's query names is refused" {
	shop_begin "$no_query"
	site_cells shop report
	site_program report <<-'C'
		[[postgres::query("SELECT count(composer) FROM track")]] int known(struct cell_call *call, int64_t *ret);
		[[cell::handler]] static int work(struct cell_call *call) { return known(call, &(int64_t){ 0 }); }
	C
	cell -q build --fix -- -s
	site_deploy
	shop_write "$no_query; $to_writer"
	(cd shop && cell -q build -- -s)
	refused 'first deploy the running source of report without that statement' site_deploy
	cell -q call report work
}

@test "a new or a dropped column is refused while a query takes all columns" {
	shop_begin "$star"
	shop_build "$star; $add_year"
	refused 'adds track.year' site_deploy

	shop_revert
	drop_ms='/int32_t ms/d; /mend/d; s/db::table/&, db::dropped("ms")/'
	shop_build "$star; $drop_ms"
	refused 'track.ms is still there' site_deploy

	shop_revert
	shop_build "$star; s/SELECT \*/SELECT id, composer, ms/"
	site_deploy
	shop_build "$add_year"
	under_load site_deploy
}

@test "a member in the middle misleads neither a star nor an INSERT" {
	shop_begin "$no_query"
	add_kind='s/.*composer;/[[db::default("live")]] const char *kind; &/'
	insert="s/SELECT count(composer) FROM track/INSERT INTO track VALUES (2, 'a', 'b', 0)/
		s/int64_t \*ret)/uint64_t *ret_changed)/; s/(int64_t){ 0 }/(uint64_t){ 0 }/"
	shop_build "$add_kind; $insert"
	refused 'track.kind becomes the last column' site_deploy

	shop_write "$add_kind; $star"
	cat >>shop/shop.c <<-'C'
		struct [[cell::message]] both { const char *kind; const char *composer; int32_t ms; };
		[[cell::handler]] static int show(struct cell_call *call, struct both *out)
		{
			struct track row = { 0 };
			int err = known(call, &row);

			*out = (struct both){ row.kind, row.composer, row.ms };
			return err;
		}
	C
	build
	site_deploy
	sql "UPDATE track SET kind = 'live', composer = 'Angus', ms = 7"
	[ "$(cell call shop show --json | jq -c '[.kind, .composer, .ms]')" = '["live","Angus",7]' ]

	# The INSERT comes in a later deploy than the member.
	shop_build "$add_kind; $insert"
	refused 'track.kind was added after' site_deploy --accept callers
}

@test "a query that takes whole rows meets no renamed or new column" {
	whole='s/count(composer) FROM track/sum(length(to_jsonb(t)::text))::bigint FROM track t/'
	shop_begin "$whole"
	shop_build "$whole; $to_writer"
	refused 'to_jsonb(t)' site_deploy
	shop_revert
	shop_build "$whole; $add_year"
	refused 'in place of * or a whole row' site_deploy

	shop_revert
	shop_build "$no_query"
	site_deploy
	shop_build "$no_query; $to_writer"
	run -0 site_deploy
	says 'other clients of PostgreSQL'
	site_undo
	refused 'track.composer keeps its new name writer' site_undo --to 1
}

@test "a new column captures no name that a query means for another table" {
	outer='s/count(composer) FROM track/count(*) FROM (SELECT 1 AS year) a WHERE EXISTS (SELECT FROM track WHERE year = 1)/'
	shop_begin "$outer"
	shop_build "$outer; $add_year"
	refused "with a table's name before each 'year'" site_deploy

	shop_revert
	shop_build "${outer/WHERE year/WHERE a.year}"
	site_deploy
	shop_build "${outer/WHERE year/WHERE a.year}; $add_year"
	site_deploy
}

@test "the server's functions, triggers and views that a change may break are named" {
	shop_begin "$no_query"
	sql "CREATE TABLE history (doc jsonb); CREATE TABLE twin (LIKE track);
		CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS
		'BEGIN INSERT INTO history VALUES (to_jsonb(NEW)); RETURN NEW; END';
		CREATE TRIGGER keep AFTER INSERT ON track FOR EACH ROW EXECUTE FUNCTION keep();
		CREATE FUNCTION composers() RETURNS bigint LANGUAGE sql AS 'SELECT count(composer) FROM track';
		CREATE FUNCTION clone() RETURNS void LANGUAGE sql AS 'INSERT INTO twin SELECT * FROM track';
		CREATE FUNCTION tracks() RETURNS SETOF track LANGUAGE sql AS 'SELECT * FROM track';
		CREATE VIEW docs AS SELECT to_jsonb(t) FROM track t;
		CREATE VIEW plain AS SELECT composer FROM track"
	shop_build "$no_query; $add_year"
	run -1 site_deploy --check
	says $'    function clone()\n'

	shop_revert
	shop_build "$no_query; $to_writer"
	run -1 site_deploy --accept sql
	says "renaming 'composer' could break the function composers(), which names it as text"
	sql "DROP FUNCTION composers; COMMENT ON TRIGGER keep ON track IS '(track.composer may change)'"
	run -1 site_deploy
	says $'    function clone(), function tracks(), rule _RETURN on view docs, trigger keep on table track\n'
	says 'add --accept sql'
	sql 'SELECT composer FROM track'
	site_deploy --check --accept sql
	sql 'DROP FUNCTION keep, clone, tracks CASCADE; DROP VIEW docs'

	# finds OBJECT SQL: the check names OBJECT, which SQL makes in the schema x
	finds() {
		sql "CREATE SCHEMA x; $2"
		run -1 site_deploy --check
		says "$1"
		sql 'DROP SCHEMA x CASCADE'
	}
	finds 'could break the trigger words' "CREATE TABLE x.old (doc tsvector) INHERITS (track);
		CREATE TRIGGER words BEFORE INSERT ON x.old FOR EACH ROW
		EXECUTE FUNCTION tsvector_update_trigger(doc, 'pg_catalog.simple', composer)"
	finds 'trigger look on table x.other' "CREATE TABLE x.other (id int);
		CREATE TRIGGER look BEFORE UPDATE ON x.other FOR EACH ROW
		EXECUTE FUNCTION suppress_redundant_updates_trigger('composer', 'track')"
	finds 'on view x.xml' "CREATE VIEW x.xml AS SELECT pg_relation_size('track')"
	finds 'column r of table x.log' 'CREATE TABLE x.log (r track[])'
	finds 'policy own on table x.old' "CREATE TABLE x.old () INHERITS (track);
		CREATE POLICY own ON x.old USING (to_jsonb(old) ->> 'composer' = user)"
	site_deploy
}

@test "a rename under the queries of a Python cell needs --accept sql, and so does its undo" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	mkdir snake
	cp -r "$CELL_TOP"/tests/integration/jobs/snake.* "$CELL_TOP/clients/python/src/cell" snake
	sed -i '1a ready-timeout = 60s' snake/snake.cell
	printf '[deploy]\nwait = 10ms\n[uses]\ncelldb = app macro\npostgres = app macro\n' >>snake/snake.cell
	sed -i 's/import Number, SnakeServicer/&, Track/; s/^cell.serve/tracks = cell.Table(Track)\n&/' snake/snake.py
	snake_edit() {
		sed -i "$1" snake/snake.proto
		cell generate snake/snake.proto --language python --output snake/snake_cell.py
	}
	# shellcheck disable=SC2016 # sed's last line
	snake_edit 's/^import.*/& import "db_marks.proto";/
		$a message Track { option (cell.db.table) = { name: "track" database: "postgres" };\
		int64 id = 1 [(cell.db.column).key = true]; string composer = 2; }'
	site_cells snake
	site_deploy

	snake_edit 's/composer = 2/writer = 2 [(cell.db.column).renamed_from = "composer"]/'
	run -1 site_deploy
	says 'renames track.composer to writer, and the running one is not in C'
	site_deploy --accept sql
	run -1 site_undo
	says 'make sure that none has the name composer'
	site_undo --accept sql
}

@test "a dropped column serves the old query until the rollout ends" {
	shop_begin
	shop_build "$no_query"'; /composer/d; s/db::table/&, db::dropped("composer")/'
	under_load site_deploy
	run -1 site_undo
	cell -q call shop work
}

renames_pass() {
	shop_begin
	shop_build "$to_writer; $to_length; $to_song; $add_year"
	site_add renamed 'table.track = song'
	under_load site_deploy
	under_load site_undo
}

@test "celldb: the old SQL goes on after a rename" { renames_pass; }
@test "SQLite: the old SQL goes on after a rename" { renames_pass; }

@test "a working tree builds new SQL against an empty database" {
	shop_write '/known/d; /mend/d'
	cell -q build --fix -- -s
	for edit in /known/d /mend/d; do
		sql "CREATE DATABASE ${edit:1:4}"
		sed -i "s/^dbname.*/dbname = ${edit:1:4}/" "$PG_STATE/postgres.conf"
		engine_crash_cell
		shop_write "$edit"
		cell -q build -- -s
		PGDATABASE=${edit:1:4} sql 'SELECT composer FROM track'
	done
}

@test "a build and a check add no label to a deployed enum" {
	media='s|struct .*track {|enum media { MPEG }; &|
		s|/\* members|[[postgres::enum("media"), db::default(MPEG)]] enum media media; &|'
	labels() { sql 'SELECT enum_range(NULL::media)'; }
	shop_begin "$media"
	shop_write "${media/MPEG \}/MPEG, FLAC \}}"
	cell -q build --fix -- -s
	site_deploy --check
	[ "$(labels)" = '{MPEG}' ]
	site_deploy
	[ "$(labels)" = '{MPEG,FLAC}' ]

	sed -i "s/FLAC }/FLAC, OGG }/; s/WHERE ms < 0/WHERE media = 'OGG'/" shop/shop.c
	cell -q build --fix -- -s
	[ "$(labels)" = '{MPEG,FLAC}' ]
	sed -i 's/OGG }/OGG, WAV }/; s/default(MPEG)/default(WAV)/' shop/shop.c
	run -0 cell build --fix -- -s
	site_deploy --check
	[ "$(labels)" = '{MPEG,FLAC}' ]
	site_deploy
	[ "$(labels)" = '{MPEG,FLAC,OGG,WAV}' ]
}
