#!/usr/bin/env bats
# Tables on a PostgreSQL server: from attributes to rows that psql sees.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/tap"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	for cell in macro postgres; do
		cell -q run $cell
	done
	project_enter "$dir/project" bank
}

teardown() {
	postgres_stop
	node_stop
}

# build NAME: compile NAME.c and link it with a main of its own
build() { cellc $flags -o "$1" "$1.c" $libs; }

@test "a struct is a table before the program has run" {
	cat >account.c <<-'C'
		#include <cell/cell.h>

		struct [[postgres::table]] account {
			[[postgres::key]] uint64_t id;
			[[postgres::unique, postgres::varchar(40)]] const char *owner;
			[[postgres::check(balance >= 0)]] int64_t balance;
			bool has_note;
			const char *note;
		};
	C
	cellc $flags -c account.c
	[ "$(sql "SELECT string_agg(column_name || ' ' || data_type, ', ' ORDER BY ordinal_position) FROM information_schema.columns WHERE table_name = 'account'")" = \
		"id numeric, owner character varying, balance bigint, note text" ]
	# Nothing is in flight: it ends at once, not when 30 s of draining are over.
	SECONDS=0
	cell -q retire postgres
	[ "$SECONDS" -lt 10 ]
}

@test "every type comes back as it was put" {
	cat >kinds.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		#include <string.h>

		enum color { RED, GREEN, BLUE };

		struct [[postgres::table]] kinds {
			[[postgres::key, postgres::serial]] int64_t id;
			bool yes;
			int32_t i32;
			uint32_t u32;
			uint64_t u64;
			float f32;
			double f64;
			enum color color;
			[[postgres::enum("mood")]] enum color mood;
			const char *text;
			[[postgres::varchar(10)]] const char *varchar;
			[[postgres::numeric(20, 4)]] const char *numeric;
			[[postgres::jsonb]] const char *jsonb;
			[[postgres::json]] const char *json;
			[[postgres::date]] int32_t date;
			[[postgres::timestamp]] int64_t timestamp;
			[[postgres::timestamptz]] int64_t timestamptz;
			[[postgres::smallint]] int32_t small;
			[[postgres::uuid, postgres::default(uuid())]] uint8_t uuid[16];
			size_t n_bytes;
			const uint8_t *bytes;
			size_t n_numbers;
			const int32_t *numbers;
			size_t n_big;
			const uint64_t *big;
			size_t n_words;
			const char *const *words;
			bool has_nothing;
			int64_t nothing;
			[[postgres::default(now())]] int64_t made;
			[[postgres::default("new")]] const char *state;
			[[postgres::computed(i32 * 2)]] int64_t twice;
		};

		int main(void)
		{
			struct cell_call *call = cell_open("bank");
			const char *words[] = { "one", "zwei", "tre, e mezzo" };
			struct kinds out, in = {
				.yes = true, .i32 = -2147483647 - 1, .u32 = 4294967295u, .u64 = UINT64_MAX,
				.f32 = 1.5f, .f64 = -2.25e300, .color = BLUE, .mood = GREEN,
				.text = "a\\b'c\"d \xc3\xa9", .varchar = "ten chars!", .numeric = "-12345.6789",
				.jsonb = "{\"a\": [1, 2]}", .json = "{ \"b\":1}", .date = 19000, .timestamp = 1700000000123456,
				.timestamptz = -5, .small = -32768, .n_bytes = 4, .bytes = (const uint8_t *)"\0\1\2\377",
				.n_numbers = 3, .numbers = (const int32_t[]){ 1, -2, 3 },
				.n_big = 2, .big = (const uint64_t[]){ 0, UINT64_MAX }, .n_words = 3, .words = words,
				.made = 0, .state = "", .id = 0,
			};
			int err = kinds_insert(call, &in);

			if (!err)
				err = kinds_get(call, in.id, &out);
			if (!err && (out.yes != in.yes || out.i32 != in.i32 || out.u32 != in.u32 || out.u64 != in.u64 ||
			    out.f32 != in.f32 || out.f64 != in.f64 || out.color != in.color || out.mood != in.mood ||
			    strcmp(out.text, in.text) || strcmp(out.varchar, in.varchar) || strcmp(out.numeric, in.numeric) ||
			    strcmp(out.jsonb, in.jsonb) || strcmp(out.json, in.json) || out.date != in.date ||
			    out.timestamp != in.timestamp || out.timestamptz != in.timestamptz || out.small != in.small ||
			    out.n_bytes != 4 || memcmp(out.bytes, in.bytes, 4) || out.n_numbers != 3 || out.numbers[1] != -2 ||
			    out.n_big != 2 || out.big[1] != UINT64_MAX || out.n_words != 3 || strcmp(out.words[2], words[2]) ||
			    out.has_nothing || out.made < 1700000000000000 || strcmp(out.state, "new") ||
			    out.twice != -4294967296 || (out.uuid[6] & 0xf0) != 0x40))
				err = cell_refuse(call, CELL_DATA_LOSS, "not what was put");
			if (!err)
				printf("id %d\n", (int)in.id);
			return cell_exit(call, err);
		}
	C
	build kinds
	run -0 ./kinds
	[ "$output" = "id 1" ]
	[ "$(sql "SELECT u64, mood, numeric, jsonb, date, timestamptz AT TIME ZONE 'UTC', small, encode(bytes, 'hex'), numbers, big, words, nothing IS NULL, state, twice FROM kinds")" = \
		'18446744073709551615|GREEN|-12345.6789|{"a": [1, 2]}|2022-01-08|1969-12-31 23:59:59.999995|-32768|000102ff|{1,-2,3}|{0,18446744073709551615}|{one,zwei,"tre, e mezzo"}|t|new|-4294967296' ]
	./kinds
}

@test "the tables of a sample database are adopted and queried" {
	"$PG_BIN/psql" -X -q -v ON_ERROR_STOP=1 -f "$CELL_TOP/tests/integration/postgres/chinook.sql"
	cp "$CELL_TOP"/tests/integration/postgres/chinook.[ch] .
	# gcc finds more to warn about in the code of queries when it optimizes.
	flags+=" -O1"
	run -0 build chinook
	[ "$(grep -c 'adopted table public\.' <<<"$output")" -eq 11 ]
	run -0 ./chinook
	[ "${lines[0]}" = "album Anfang" ]
	[ "${lines[1]}" = "album Mitte" ]
	[ "${lines[2]}" = "Ångström & Söhne; invoice of 1230813000000000, 1.98" ]
	[ "${lines[4]}" = "Chile 1 1.98; 10 long; 3 albums, first Anfang; 10 composed" ]
	[ "${lines[5]}" = "300 tracks" ]
	[ "$(sql "SELECT count(*) FROM track WHERE composer = 'Nobody'")" -eq 10 ]
}

# refused NAME PATTERN...: compiling NAME.c fails, and each pattern is in what is said
refused() {
	local name=$1 pattern

	shift
	run -1 cellc $flags -c "$name.c"
	for pattern in "$@"; do
		[[ $output == *"$pattern"* ]] || { echo "lacks: $pattern"; return 1; }
	done
}

@test "what does not fit is refused where it stands" {
	sql "CREATE TABLE artist (artist_id bigint PRIMARY KEY, name varchar(120), born date, must text NOT NULL)"
	sql "CREATE TABLE plain (a integer NOT NULL)"
	cat >type.c <<-'C'
		#include <cell/cell.h>

		struct [[postgres::table]] artist {
			[[postgres::key]] int32_t artist_id;
			const char *name;
			bool has_born;
			int32_t born;
			const char *shoe;
		};
	C
	refused type "type.c:4:27: error: postgres::table: 'artist_id' is int32_t (integer) in the struct, and bigint in table public.artist" \
		"'name' may be NULL in table public.artist: put \"bool has_name;\" before it" \
		"'born' is int32_t (integer) in the struct, and date in table public.artist" \
		"'shoe': table public.artist exists already, and has no such column" \
		"table public.artist has a column 'must' (text), which the struct lacks"
	cat >key.c <<-'C'
		#include <cell/cell.h>

		struct [[postgres::table]] plain {
			[[postgres::key]] int32_t a;
		};
	C
	refused key "table public.plain has no primary key or unique index on (a)"
	cat >query.c <<-'C'
		#include <cell/cell.h>

		struct row {
			int32_t a;
		};

		[[postgres::query("SELECT a "
				  "FROM plain WHERE aa = $1")]]
		static int typo(struct cell_call *call, int32_t a, struct row *ret);

		[[postgres::query("SELECT a FROM plain WHERE a = $1")]]
		static int wide(struct cell_call *call, int64_t a, struct row *ret);

		[[postgres::query("SELECT a, 'x' AS b FROM plain")]]
		static int more(struct cell_call *call, struct row *ret);

		[[postgres::query("SELECT 'x' AS a")]]
		static int other(struct cell_call *call, struct row *ret);

		[[postgres::query("SELECT a FROM plain")]]
		static int few(struct cell_call *call, int32_t a, struct row *ret);

		[[postgres::query("SELECT name FROM artist LIMIT 1")]]
		static int null(struct cell_call *call, const char **ret);

		[[postgres::query("DELETE FROM plain")]]
		static int gone(struct cell_call *call, uint64_t *ret_n);
	C
	refused query 'query.c:8:21: error: postgres::query: column "aa" does not exist' \
		"query.c:12:49: error: postgres::query: 'a' is int64_t (bigint), and \$1 is integer in PostgreSQL" \
		"column 'b' (text) has no member in struct row" \
		"column 'a' is text in PostgreSQL, and int32_t (integer) in struct row" \
		"the statement has 0 parameters, 'few' has 1 for it" \
		"column 'name' may be NULL" \
		'to get the number of changed rows, use "uint64_t *ret_changed"'
	cat >session.c <<-'C'
		#include <cell/cell.h>

		[[postgres::query("SET search_path = other")]]
		static int set(struct cell_call *call);

		[[postgres::query(" -- nothing")]]
		static int nothing(struct cell_call *call);
	C
	refused session "session.c:3:19: error: postgres::query: connections are shared" \
		"session.c:6:19: error: postgres::query: there is no statement in it"
	cat >shape.c <<-'C'
		#include <cell/cell.h>

		[[postgres::query("SELECT a FROM plain")]]
		static int shape(int32_t a);
	C
	refused shape "shape.c:3:3: error: postgres::query: the signature of 'shape' does not fit a query"
	cat >native.c <<-'C'
		#include <cell/cell.h>

		struct [[postgres::table]] native {
			[[postgres::key]] int64_t id;
			[[postgres::uuid]] const char *other;
			[[postgres::varchar(0)]] const char *none;
		};
	C
	refused native "native.c:5:" "'other' cannot be a uuid" "a uuid is: uint8_t [16] other" "a length is 1 to 10485760"
	[ "$(sql "SELECT to_regclass('native') IS NULL")" = t ]
}

@test "a query sees the tables that its own program declares" {
	cat >whole.c <<-'C'
		#include <cell/cell.h>

		[[postgres::query("DELETE FROM later")]]
		int clear(struct cell_call *call);

		struct [[postgres::table]] later {
			[[postgres::key]] int64_t id;
			double weight;
		};

		[[postgres::query("SELECT * FROM later WHERE weight > $1 ORDER BY id")]]
		int heavy(struct cell_call *call, double weight, size_t *ret_n, struct later **ret_rows);
	C
	run -0 cellc $flags -c whole.c
	[ "$(sql "SELECT count(*) FROM later")" -eq 0 ]
}

ledger_build() { compile_once "$CELL_TOP/tests/integration/postgres/ledger.c"; }

@test "rows in order, found by index, and kept from what is not allowed" {
	ledger_build
	run -0 ./ledger scans
	[ "$output" = "no ledger with city Bern, number 0" ]
	# What is encrypted is not to be read, nor the same twice.
	[ "$(sql "SELECT count(DISTINCT secret) = count(*) AND bool_and(position('hush'::bytea IN secret) = 0) FROM ledger")" = t ]
	run -0 ./ledger races
	run -0 ./ledger watch
}

@test "additions of several programs at once are all there" {
	ledger_build
	./ledger zero
	for i in 1 2 3 4; do
		./ledger sum 50 &
		jobs[i]=$!
	done
	for i in 1 2 3 4; do
		wait "${jobs[i]}"
	done
	[ "$(./ledger get)" -eq 200 ]
}

@test "the server is restarted under load: calls fail typed, then go on by themselves" {
	ledger_build
	./ledger zero
	./ledger sum 1000000 forever >out 2>err &
	load=$!
	until [ "$(wc -l <out)" -gt 50 ]; do kill -0 $load; sleep 0.02; done
	before=$(tail -1 out | cut -d' ' -f1)
	pg_kill QUIT
	run -4 timeout 10 ./ledger get
	[[ $output == *PostgreSQL* ]]
	pg_server
	until [ "$(tail -1 out | cut -d' ' -f1)" -gt $((before + 50)) ]; do kill -0 $load; sleep 0.02; done
	kill $load
	wait $load || true
	acknowledged=$(tail -1 out | cut -d' ' -f1)
	# At least what was acknowledged; what was sent and not heard of may be there, too.
	[ "$(./ledger get)" -ge "$acknowledged" ]
	[ "$(./ledger get)" -le $((acknowledged + 1 + $(tail -1 out | cut -d' ' -f2))) ]
}

# version TEXT: pay.c with these members
version() { printf '#include <cell/cell.h>\n\nstruct [[postgres::table]] pay {\n\t[[postgres::key]] int64_t id;\n%s\n};\n' "$1" >pay.c; }

@test "a table follows its struct, where no row stands in the way" {
	version 'const char *name; int32_t n;'
	cellc $flags -c pay.c
	sql "INSERT INTO pay VALUES (1, 'a', 5), (2, 'bb', 6), (3, 'a', 7)"
	# A column that may be NULL, one with a default, an index, a wider number, a check that holds.
	version 'const char *name; [[postgres::check(n > 0)]] int64_t n; bool has_note; const char *note;
		[[postgres::default("new"), postgres::index]] const char *state; [[postgres::computed(n * 2)]] int64_t twice;'
	cellc $flags -c pay.c
	[ "$(sql "SELECT * FROM pay ORDER BY id LIMIT 1")" = "1|a|5||new|10" ]
	run sql "INSERT INTO pay VALUES (4, 'x', 0)"
	[[ $output == *"check constraint"* ]]
	# Each of these is refused with what stands in the way, at its line.
	good='int64_t n; bool has_note; const char *note; const char *state; [[postgres::computed(n * 2)]] int64_t twice;'
	version "[[postgres::unique]] const char *name; $good"
	refused pay "pay.c:5:3: error: postgres::unique: 1 row has the same name as another"
	version "[[postgres::check(length(name) < 2)]] const char *name; $good"
	refused pay "pay.c:5:3: error: postgres::check: 1 row violates length(name) < 2"
	version "$good"
	refused pay "3 rows have a value of 'name', which is no longer declared" '[[postgres::dropped("name")]]'
	version "const char *name; int32_t must; $good"
	refused pay "'must' would have no value in the 3 rows that are there" "[[postgres::default(0)]]"
	version "[[postgres::varchar(1)]] const char *name; $good"
	refused pay "1 row"
	version "const char *name; int64_t n; const char *note; const char *state; [[postgres::computed(n * 2)]] int64_t twice;"
	refused pay "'note'"
	[ "$(sql "SELECT count(*) FROM pay")" -eq 3 ]
	# What nobody ever gave a value goes without asking; a name may change.
	version '[[postgres::renamed(from = "name")]] const char *title; int64_t n; const char *state;
		[[postgres::computed(n * 3)]] int64_t twice;'
	cellc $flags -c pay.c
	[ "$(sql "SELECT * FROM pay ORDER BY id LIMIT 1")" = "1|5|new|15|a" ] ||
		[ "$(sql "SELECT title, n, state, twice FROM pay ORDER BY id LIMIT 1")" = "a|5|new|15" ]
	# A column that is encrypted from now on, and no longer.
	version '[[postgres::encrypted]] const char *title; int64_t n; const char *state;
		[[postgres::computed(n * 3)]] int64_t twice;'
	cellc $flags -c pay.c
	[ "$(sql "SELECT bool_and(length(title) > 20) AND pg_typeof(min(title::text))::text = 'text' FROM pay")" = t ]
	[ "$(cell postgres --json rotate-key | jq -c '[.key > 1, .rows]')" = "[true,3]" ]
	version 'const char *title; int64_t n; const char *state; [[postgres::computed(n * 3)]] int64_t twice;'
	cellc $flags -c pay.c
	sql "SELECT * FROM pay"
	[ "$(sql "SELECT string_agg(title, ' ' ORDER BY id) FROM pay")" = "a bb a" ]
	# What is taken back in the source is one more change, under the same rules.
	# Computed columns are made anew with what they are made of, and so is what is made of them.
	twice='[[postgres::computed(n * 2), postgres::index, postgres::check(twice < 100)]] int64_t twice;'
	for type in int32_t int64_t int32_t int64_t; do
		version "const char *title; $type n; const char *state; $twice"
		cellc $flags -c pay.c
	done
	[ "$(sql "SELECT string_agg(twice::text, ' ' ORDER BY id) FROM pay")" = "10 12 14" ]
	[ "$(sql "SELECT count(*) FROM pg_indexes WHERE tablename = 'pay' AND indexdef LIKE '%(twice%'")" -eq 1 ]
	run sql "UPDATE pay SET n = 50"
	[[ $output == *"check constraint"* ]]
	twice='[[postgres::computed(n * 3), postgres::index]] int64_t twice;'
	version "const char *title; int64_t n; const char *state; $twice"
	cellc $flags -c pay.c
	[ "$(sql "SELECT count(*) FROM pg_indexes WHERE tablename = 'pay' AND indexdef LIKE '%(twice%'")" -eq 1 ]
	[ "$(sql "SELECT pg_typeof(n) FROM pay LIMIT 1")" = bigint ]
	sql "UPDATE pay SET n = 5000000000 WHERE id = 1"
	version "const char *title; int32_t n; const char *state; $twice"
	refused pay "1 row has a value of 'n' that does not fit int32"
}

@test "an enum with a type of its own grows, and shares it with no other" {
	cat >paint.c <<-'C'
		#include <cell/cell.h>

		enum color { RED, GREEN };
		struct [[postgres::table]] paint {
			[[postgres::key]] int32_t id;
			[[postgres::enum("color")]] enum color color;
		};
	C
	cellc $flags -c paint.c
	sql "INSERT INTO paint VALUES (1, 'GREEN')"
	cat >room.c <<-'C'
		#include <cell/cell.h>

		enum light { DARK, BRIGHT };
		enum lamp { ON, OFF };
		struct [[postgres::table]] room {
			[[postgres::key]] int32_t id;
			[[postgres::enum("color")]] enum light light;
		};
	C
	refused room "room.c:7:3: error: postgres::enum: type color belongs to another enum, with the labels RED, GREEN"
	sed -i 's/"color"/"light"/; s/int32_t id;/&\n[[postgres::enum("light")]] enum lamp lamp;/' room.c
	refused room "type light belongs to another enum, with the labels ON, OFF"
	# New enumerators are defaults, and in queries, at once.
	cat >paint.c <<-'C'
		#include <cell/cell.h>

		enum color { RED, BLUE = 2, GREEN = 1, WHITE = 3 };
		struct [[postgres::table]] paint {
			[[postgres::key]] int32_t id;
			[[postgres::enum("color"), postgres::default(BLUE)]] enum color color;
			[[postgres::enum("color"), postgres::default(WHITE)]] enum color edge;
			[[postgres::timestamp, postgres::default(now())]] int64_t at;
		};

		[[postgres::query("SELECT count(*) FROM paint WHERE color = 'BLUE'")]]
		int blue(struct cell_call *call, uint64_t *ret);
	C
	cellc $flags -c paint.c
	# A column without a time zone has UTC, wherever the server is.
	sql "SET timezone = 'Asia/Tokyo'; INSERT INTO paint (id) VALUES (2)"
	[ "$(sql "SELECT string_agg(color || ' ' || edge, ', ' ORDER BY id) FROM paint")" = "GREEN WHITE, BLUE WHITE" ]
	[ "$(sql "SELECT bool_and(abs(extract(epoch FROM at - now() AT TIME ZONE 'UTC')) < 60) FROM paint")" = t ]
	[ "$(sql "SELECT enum_range(NULL::color)")" = "{RED,BLUE,GREEN,WHITE}" ]
	# So has one that was made in the server's own time.
	sql "ALTER TABLE paint ALTER at SET DEFAULT clock_timestamp()"
	cell -q retire postgres
	cell -q run postgres
	cell postgres >/dev/null
	[[ "$(sql "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'paint'::regclass")" == *UTC* ]]
}

@test "tables are declared anew while queries are checked against them" {
	for round in 1 2 3; do
		{
			printf '#include <cell/cell.h>\nenum color { RED, GREEN };\n'
			for i in 1 2 3 4; do
				printf 'struct [[postgres::table]] t%s {\n' $i
				printf '[[postgres::key]] int32_t id; [[postgres::enum("color")]] enum color color;\n'
				printf 'int32_t n%s;\n' $(seq $round)
				printf '};\n[[postgres::query("SELECT count(n%s) FROM t%s")]]\n' $round $i
				printf 'int count%s(struct cell_call *call, uint64_t *ret);\n' $i
			done
		} | sed 's/^int32_t n/[[postgres::default(0)]] &/' >many.c
		cellc $flags -c many.c
	done
	[ "$(cell ps postgres --json | jq '.instances[0].restarts // 0')" -eq 0 ]
}

health_says() { [[ $(cell health postgres 2>&1) == *"$1"* ]]; }

@test "what the command says of the server" {
	version 'int32_t n;'
	cellc $flags -c pay.c
	run -0 cell postgres
	[[ ${lines[0]} == "server       socket in /state/s, port 5432, database postgres" ]]
	[[ $output == *"public.pay"*"bank"*"created"*1* ]]
	[ "$(cell postgres --json status | jq -c '[.trouble, .limit, .tables[0].name, .in_doubt]')" = '["",6,"pay",[]]' ]
	pg_kill QUIT
	run -0 cell postgres
	[[ $output == *"trouble"*"PostgreSQL: "* ]]
	until_so 60 health_says 'PostgreSQL: '
	run cellc $flags -o /dev/null -c pay.c
	pg_server
	until_so 60 cell -q health postgres
	[ "$(cell postgres --json | jq -r .trouble)" = "" ]
	# Settings that make no sense, and a password that others can read.
	printf 'hots = x\n' >"$PG_STATE/postgres.conf"
	run -2 env CELL_STATEDIR="$PG_STATE" "$CELL_BUILD/cells/postgres/postgres"
	[[ $output == *"postgres.conf:1:1: no setting 'hots'"* ]]
}

@test "a password, over TCP and TLS, from a file that only the cell reads" {
	port=$((20000 + RANDOM % 12000)) # the kernel gives clients the ports from 32768 on
	sql "CREATE ROLE shop LOGIN CREATEDB PASSWORD 'it''s secret'"
	sql "GRANT ALL ON DATABASE postgres TO shop; GRANT ALL ON SCHEMA public TO shop"
	printf 'local all owner trust\nhostssl all shop 127.0.0.1/32 scram-sha-256\n' >"$PG_DIR/data/pg_hba.conf"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost -addext 'subjectAltName=DNS:localhost,IP:127.0.0.1' -keyout "$PG_DIR/data/server.key" -out "$PG_DIR/data/server.crt" 2>/dev/null
	chmod 600 "$PG_DIR/data/server.key"
	[ "$(id -u)" -ne 0 ] || chown "$PG_USER" "$PG_DIR"/data/server.*
	cp "$PG_DIR/data/server.crt" "$PG_STATE/root.crt"
	chmod 644 "$PG_STATE/root.crt"
	pg_kill QUIT
	export PGPORT=$port
	pg_server listen_addresses=127.0.0.1 port=$port ssl=on
	conf() { printf "host = localhost\nport = $port\nuser = shop\ndbname = postgres\nsslmode = verify-full\nsslrootcert = /state/root.crt\n%s\n" "$1" >"$PG_STATE/postgres.conf"; }
	conf "password = 'it's secret'"
	chmod 644 "$PG_STATE/postgres.conf"
	version 'int32_t n;'
	run ! cellc $flags -c pay.c
	[[ $output == *"others may read it: chmod 600"* ]]
	chmod 600 "$PG_STATE/postgres.conf"
	cellc $flags -c pay.c
	[ "$(sql "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'shop' LIMIT 1")" = t ]
	! grep -rq "it's secret" "$dir/log" "$CELL_STATEDIR/log" || false

	conf 'password-secret = db'
	cell -q retire postgres
	cell -q run postgres
	version 'int32_t n; int32_t m;'
	run ! cellc $flags -c pay.c
	[[ $output == *"run: cell secret set db --cell postgres"* ]]
	cell secret set db --cell postgres <<<"it's secret"
	until_so 30 cellc $flags -c pay.c
}

@test "SELECT * fills the table's own struct, whatever its columns are" {
	cat >own.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>

		enum color { RED, GREEN = 5, BLUE = 9 };
		struct [[cell::message]] place { int32_t x; };

		struct [[postgres::table]] all {
			[[postgres::key]] uint32_t id;
			bool yes;
			int32_t i32; int64_t i64; uint64_t u64; float f; double d;
			enum color plain;
			[[postgres::enum("color")]] enum color label;
			const char *text; char chars[4];
			size_t n_bytes; const uint8_t *bytes; uint8_t block[2];
			struct place place;
			bool has_none; uint32_t none;
			size_t n_u32s; const uint32_t *u32s;
			size_t n_u64s; const uint64_t *u64s;
			size_t n_texts; const char *const *texts;
			size_t n_plains; const enum color *plains;
			size_t n_labels; [[postgres::enum("color")]] const enum color *labels;
			[[postgres::smallint]] int32_t small;
			[[postgres::date]] int32_t day;
			[[postgres::timestamptz]] int64_t at;
			[[postgres::uuid]] uint8_t uuid[16];
			[[postgres::numeric(4, 1)]] const char *price;
			[[postgres::jsonb]] const char *json;
			[[postgres::computed(i32 * 2)]] int64_t twice;
			[[postgres::encrypted]] const char *secret;
			[[postgres::encrypted]] uint32_t pin;
			[[postgres::encrypted]] uint8_t salt[2];
			[[postgres::encrypted]] enum color hidden;
		};

		[[postgres::query("SELECT * FROM \"all\" WHERE id = $1 AND plain = $2 AND label = $3")]]
		int find(struct cell_call *call, uint32_t id, enum color plain, enum color label, struct all *ret);
		[[postgres::query("SELECT id + 1 FROM \"all\"")]]
		int next(struct cell_call *call, uint32_t *ret);

		int main(void)
		{
			struct cell_call *call = cell_open("bank");
			const enum color colors[] = { BLUE };
			struct all a = {
				UINT32_MAX, true, -1, -2, UINT64_MAX, 0.5, 0.25, GREEN, BLUE, "t", "abc",
				1, (const uint8_t *)"b", { 1, 2 }, { 3 }, false, 0,
				1, (const uint32_t[]){ UINT32_MAX }, 1, (const uint64_t[]){ 4 },
				1, (const char *const[]){ "s" }, 1, colors, 1, colors,
				5, 6, 7, { 8 }, "9.5", "[]", 0, "psst", 1234, { 10, 11 }, GREEN,
			}, b;
			int err = all_put(call, &a);

			if (!err)
				err = find(call, UINT32_MAX, GREEN, BLUE, &b);
			if (err)
				return cell_exit(call, err);
			printf("%u %d %d %d %d %g %g %d %d %s %s %c %d %d %d ", b.id, b.yes, b.i32, (int)b.i64,
			       b.u64 == UINT64_MAX, b.f, b.d, b.plain, b.label, b.text, b.chars, b.bytes[0],
			       b.block[1], b.place.x, b.has_none);
			printf("%u %d %s %d %d %d %d %d %d %s %s %d %s %u %d %d\n", b.u32s[0], (int)b.u64s[0],
			       b.texts[0], b.plains[0], b.labels[0], b.small, b.day, (int)b.at, b.uuid[0],
			       b.price, b.json, (int)b.twice, b.secret, b.pin, b.salt[1], b.hidden);
			return next(call, &b.id) != CELL_OUT_OF_RANGE;
		}
	C
	build own
	run -0 ./own
	[ "$output" = "4294967295 1 -1 -2 1 0.5 0.25 5 9 t abc b 2 3 0 4294967295 4 s 9 9 5 6 7 8 9.5 [] -2 psst 1234 11 5" ]
	cat >other.c <<-'C'
		#include <cell/cell.h>
		enum tint { BLUE };
		[[postgres::query("SELECT label FROM \"all\"")]] int tint(struct cell_call *call, enum tint *ret);
	C
	run ! cellc $flags -c other.c
	[[ $output == *"BLUE is 0 in the enum of 'value', and 9 in the table that declares type color"* ]]
}

@test "the tables of one file are made together, also beside another provider's attribute" {
	CELL_TELEMETRY_HTTP=off cell -q run telemetry
	cat >both.c <<-'C'
		#include <cell/cell.h>
		struct [[postgres::table]] writer { [[postgres::key]] int64_t id; };
		struct [[postgres::table]] post { [[postgres::key]] int64_t id; [[postgres::ref("nobody")]] int64_t by; };
		[[telemetry::counter("removals_total")]] int removal(struct cell_call *call) { return post_delete(call, 1); }
	C
	for features in telemetry=on telemetry=off; do
		run ! cellc $flags --features $features -c both.c
		[[ $output == *nobody* && $output != *created* ]]
		[ -z "$(sql "SELECT to_regclass('writer')")" ]
	done
	sed -i s/nobody/writer/ both.c
	run -0 cellc $flags -c both.c
	[ "$(grep -c 'note: created table public' <<<"$output")" -eq 2 ]
	[ "$(sql 'SELECT count(*) FROM post JOIN writer ON post.by = writer.id')" -eq 0 ]
}

@test "a query sees new tables that refer to each other, in any order" {
	local n
	echo '#include <cell/cell.h>' >chain.c
	for n in 5 4 3 2 1; do
		echo "struct [[postgres::table]] t$n { [[postgres::key]] int64_t id; [[postgres::ref(\"t$((n - 1))\")]] int64_t up; };"
	done >>chain.c
	cat >>chain.c <<-'C'
		struct [[postgres::table]] t0 { [[postgres::key]] int64_t id; };
		[[postgres::query("SELECT count(*) FROM t5")]] int leaves(struct cell_call *call, int64_t *ret);
	C
	cellc $flags -c chain.c
	[ "$(sql 'SELECT count(*) FROM t5')" -eq 0 ]
}

@test "without a server, cellc gives one error with the cell's reason" {
	pg_kill QUIT
	printf '#include <cell/cell.h>\nstruct [[postgres::table]] t { [[postgres::key]] int64_t id; };\n' >t.c
	run ! cellc $flags -c t.c
	[ "$(grep -c error: <<<"$output")" -eq 1 ]
	[[ $output == *"note: cell 'postgres' failed: "*PostgreSQL* ]]
}

@test "a secret member is in no error, and its table's rows are in no spy" {
	sed 's/db::/postgres::/g' "$CELL_TOP/tests/integration/macro/marks/vault.c" >vault.c
	printf '[cell]\nname = bank\nexec = vault\n[uses]\npostgres = app macro\n' >bank.cell
	cellc $flags --start -o vault vault.c $main $libs
	cell -q run bank.cell
	cell call bank create_note '{"id": 1, "text": "plain"}'
	tap_begin postgres
	cell call bank create_account '{"id": 1, "iban": "MARKER"}'
	cell call bank create_session '{"id": "MARKER-1", "token": "MARKER"}'
	run ! cell call bank create_session '{"id": "MARKER-2", "token": "MARKER"}'
	[[ $output == *'ALREADY_EXISTS'*'session with id (secret)'* && $output != *MARKER* ]]
	cell call bank list_session | grep -q MARKER
	cell call postgres query '{"text": "SELECT WHERE $$MARKER$$ IS NULL"}'
	cell call bank get_note '{"id": 1}'
	tap_end postgres 'Get.*note'
	[ "$(grep -ao 'plain\|MARKER' bodies | sort -u)" = plain ]
}

@test "a table gets a partition for each month that is written, and keeps its rows" {
	cat >log.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		#include <stdlib.h>

		struct [[postgres::table]] event {
			[[postgres::key, postgres::serial]] int64_t id;
			int64_t created;
			[[postgres::unique]] const char *tag;
			const char *note;
		};
		struct [[postgres::table(partitions = "by_month(at)")]] tick {
			[[postgres::key]] cell_time at;
		};
		[[postgres::query("INSERT INTO tick SELECT generate_series(timestamptz '2031-01-31 23:59:59Z', '2031-03-02Z', '1 day')")]]
		int ticks(struct cell_call *call);

		/* Insert an event for each argument, while a cursor is open; print all notes. */
		int main(int argc, char **argv)
		{
			struct cell_call *call = cell_open("bank");
			struct event_cursor all = event_each(call);
			struct event *e = event_next(&all);
			int err = argc == 1 ? ticks(call) : 0;

			for (int i = 1; !err && i < argc; i++)
				err = event_insert(call, &(struct event){ 0, atoll(argv[i]), argv[i], argv[i] });
			for (; e; e = event_next(&all))
				printf("%s ", e->note);
			return cell_exit(call, err ?: event_end(&all));
		}
	C
	build log
	./log -1 0
	sed -i '5s/table/&(partitions = "by_month(created)")/' log.c
	run ! build log
	[[ $output == *"the key lacks 'created'"*"put [[postgres::key]] on 'created', too"* ]]
	sed -i '7s/int64_t/[[postgres::key]] &/' log.c
	run ! build log
	[[ $output == *"this index lacks 'created'"*"add 'created' to it"* ]]
	sed -i '7s/key/&, postgres::unique("once")/; 8s/unique/&("once")/' log.c
	sql 'ALTER TABLE event ADD extra text; CREATE VIEW notes AS SELECT note FROM event'
	run ! build log
	[[ $output == *"partitioning event would lose the column 'extra'"* ]]
	sql 'ALTER TABLE event DROP extra, ENABLE ROW LEVEL SECURITY; CREATE PUBLICATION pub FOR TABLE event'
	run ! build log
	[[ $output == *"would lose row-level security"* ]]
	sql 'ALTER TABLE event DISABLE ROW LEVEL SECURITY'
	run ! build log
	[[ $output == *"would lose its place in the publication pub"* ]]
	sql 'DROP PUBLICATION pub'
	run ! build log
	[[ $output == *"drop what depends on it"*"view notes depends on table event"* ]]
	sql "DROP VIEW notes; CREATE INDEX by_hand ON event (lower(note));
		ALTER TABLE event ADD CONSTRAINT said CHECK (note <> '');
		CREATE TRIGGER lazy BEFORE UPDATE ON event FOR EACH ROW
		EXECUTE FUNCTION suppress_redundant_updates_trigger()"
	run ! build log
	[[ $output == *"would lose constraint said on table event, index by_hand, trigger lazy on table event:"* ]]
	sql 'DROP INDEX by_hand; DROP TRIGGER lazy ON event; ALTER TABLE event DROP CONSTRAINT said'
	run -0 build log
	[[ $output == *"partitioned table event by month"* ]]
	# The last microsecond of January 2030, from several programs at once; and the extremes.
	pids=()
	for us in 189613439999999{6..9} 1896134400000000 9223372036854775807 -9223372036854775807; do
		./log "$us" 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	run ! ./log 0
	[[ $output == *"exists"* ]]
	months() { sql "SELECT string_agg(p || ':' || n, ' ' ORDER BY p) FROM (SELECT tableoid::regclass::text p, count(*) n FROM $1 GROUP BY 1) c"; }
	[ "$(months event)" = "event_1899_12:1 event_1969_12:1 event_1970_01:1 event_2030_01:4 event_2030_02:1 event_2200_01:1" ]
	[ "$(sql 'SELECT count(DISTINCT id) FROM event')" -eq 9 ]
	# The months that tick gets below have its row-level security.
	sql 'ALTER TABLE tick ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY own ON tick TO CURRENT_USER USING (true)'
	# Rows of several partitions have the same place in them. Each keeps its own value.
	sed -i '9s/const/[[postgres::encrypted]] &/' log.c
	build log
	[ "$(./log)" = "$(sql "SELECT string_agg(tag || ' ', '' ORDER BY id) FROM event")" ]
	[ "$(months tick)" = "tick_2031_01:1 tick_2031_02:28 tick_2031_03:1" ]
	[ "$(sql "SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relrowsecurity AND relforcerowsecurity")" = "tick tick_2031_01 tick_2031_02 tick_2031_03" ]
	sql 'ALTER TABLE tick_2031_02 DISABLE ROW LEVEL SECURITY, NO FORCE ROW LEVEL SECURITY'
	node_kill postgres
	tick_again() { sql 'DELETE FROM tick' && ./log; }
	until_so 30 tick_again
	[ "$(sql 'SELECT count(*) FROM pg_class WHERE relrowsecurity AND relforcerowsecurity')" = 4 ]
	sed -i '5s/(partitions.*")//' log.c
	echo 'struct [[postgres::table]] other { [[postgres::key]] int64_t id; };' >>log.c
	run ! build log
	[[ $output == *'keep partitions = "by_month(created)"'* ]]
}

@test "a commit of nested members runs again if the declaration changes meanwhile" {
	cp "$CELL_TOP/tests/integration/engines/columns/check.h" .
	sed 's/db::/postgres::/' "$CELL_TOP/tests/integration/engines/columns/cart.c" >cart.c
	build cart
	sql "CREATE SEQUENCE tries; CREATE FUNCTION migrate() RETURNS trigger LANGUAGE plpgsql AS
		'BEGIN IF nextval(''tries'') = 1 THEN UPDATE cell.tables SET digest = sha256(digest); END IF; RETURN NEW; END';
		CREATE TRIGGER migrate AFTER INSERT ON cart FOR EACH ROW EXECUTE FUNCTION migrate()"
	./cart pen
	[ "$(sql 'SELECT last_value FROM tries')" = 2 ]
}
