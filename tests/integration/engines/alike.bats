#!/usr/bin/env bats
# Each line of alike.txt runs through Cell and as plain SQL, under one trigger after the other.
# It gets a sign: "." for the same count, rows and log; "e" if both fail; "r" if Cell refuses.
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

table='CREATE TABLE item (id bigint NOT NULL PRIMARY KEY, name text NOT NULL UNIQUE, n bigint NOT NULL);'
fill="DELETE FROM item; INSERT INTO item (id, name, n) VALUES (1, 'a', 1), (2, 'B', 2); DELETE FROM log;"
dump='SELECT id, name, n FROM item ORDER BY id; SELECT what FROM log ORDER BY id;'

# build ATTRIBUTES [MEMBER]: the program runs the line with that number, and prints the last count
build() {
	awk -F '; ' -v head="struct [[db::$1]] item { [[db::key]] int64_t id; [[db::unique]] const char *name; int64_t n; ${2:-} };" '
		BEGIN {
			print "#include <cell/cell.h>\n#include <stdio.h>\n#include <stdlib.h>\n" head "\nstatic uint64_t n = 1;"
			print "#define update(i, text, k) item_update(call, &(struct item){ .id = i, .name = text, .n = k })"
		}
		{
			calls = "0"
			for (i = 1; i <= NF; i++) {
				if ($i ~ /^update/) {
					gsub("\047", "\"", $i)
					calls = calls " ?: " $i
					continue
				}
				printf "[[db::exec(\"%s\")]] int s%d_%d(struct cell_call *call, uint64_t *ret_n);\n", $i, NR, i
				calls = calls " ?: s" NR "_" i "(call, &n)"
			}
			cases = cases "if (line == " NR ") return " calls ";\n"
		}
		END {
			print "[[db::atomic]] static int run(struct cell_call *call, int line) {\n" cases "return 0; }"
			print "int main(int, char **argv) { struct cell_call *call = cell_open(\"shop\"); int err = run(call, atoi(argv[1]));"
			print "if (!err) printf(\"%d\\n\", (int)n);\nreturn cell_exit(call, err); }"
		}' "$BATS_TEST_DIRNAME/alike.txt" | sed "$to_engine" >shop.c
	cellc --start $flags -o shop shop.c $libs
}

# signs NAME [TRIGGER]: the caller has `sql` and `plain`, which resets the table first
signs() {
	local line number=0 want got
	printf '%-9s ' "$1"
	while read -r line; do
		number=$((number + 1))
		want=$(plain "$line" "${2:-}" 2>/dev/null) || want=error
		got=$(./shop $number 2>error && sql "$dump") || got=error
		if [ "$got" = error ] && [ "$want" = error ]; then
			printf e
		elif [ "$got" = "$want" ]; then
			printf .
		elif [[ $got == error && $(<error) == *trigger* ]]; then
			printf r
		else
			printf X
			echo "$1, line $number: ${want//$'\n'/ } <> ${got//$'\n'/ } $(<error)" >&2
		fi
	done < <(sed -E "s/update\(([0-9]), ('.'), ([0-9])\)/UPDATE item SET name = \2, n = \3 WHERE id = \1/g" "$BATS_TEST_DIRNAME/alike.txt")
	echo
}

postgres_signs() {
	sql "CREATE TABLE log (id serial, what text); $fill"
	# The program seals the rows, if they have personal data.
	./shop 2 >/dev/null
	sql 'CREATE TABLE start AS TABLE item'
	fill='DELETE FROM item; INSERT INTO item TABLE start; DELETE FROM log;'
	plain() {
		"$PG_BIN/psql" -XqAt -v ON_ERROR_STOP=1 <<-SQL
			BEGIN; SET LOCAL session_replication_role = replica; $fill COMMIT; BEGIN; $1;
			\\echo :ROW_COUNT
			$dump
		SQL
	}
	# with NAME WHEN EACH BODY
	with() {
		sql "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN $4; RETURN coalesce(new, old); END \$\$;
			CREATE OR REPLACE TRIGGER t $2 ON item FOR EACH $3 EXECUTE FUNCTION f()"
		signs "$1"
	}
	local all='INSERT OR UPDATE OR DELETE' note="INSERT INTO log (what) VALUES (concat(tg_op, old.n, '>', new.n))"
	with before "BEFORE $all" ROW "$note"
	with after "AFTER $all" ROW "$note"
	with column 'AFTER UPDATE OF name' ROW "IF new.n < 5 THEN $note; END IF"
	with statement "AFTER $all" STATEMENT "$note"
	with changes 'BEFORE INSERT' ROW 'new.n = abs(new.n); new.name = lower(new.name)'
	with raises 'BEFORE INSERT' ROW "IF new.n < 0 THEN RAISE 'no'; END IF"
	with skips 'BEFORE INSERT OR DELETE' ROW 'IF new.n < 0 OR old.id = 1 THEN RETURN NULL; END IF'
	with doubles 'BEFORE UPDATE' ROW 'new.n = 2 * new.n'
}

postgres_check() {
	postgres_signs >found
	diff - found <<-END
		before    .........rrrr....rr.........
		after     ............................
		column    ............................
		statement .r.r.r.r.rrr.rrrrrr....r....
		changes   ..........r....r..r....r....
		raises    ...........e...ee.e....e....
		skips     ....r......r...rr.r...er...r
		doubles   ............................
	END
}

sqlite_signs() {
	file=$(cell sqlite path shop)
	sql() { sqlite3 -bail -cmd '.timeout 60000' "$file" "$1"; }
	sql 'CREATE TABLE log (id INTEGER PRIMARY KEY, what text)'
	plain() { sql "BEGIN; DROP TRIGGER IF EXISTS t; $fill CREATE TRIGGER t $2; END; COMMIT; BEGIN; $1; SELECT changes(); $dump"; }
	local note='ON item BEGIN INSERT INTO log (what) VALUES (new.n)'
	signs before "BEFORE INSERT $note"
	signs inserted "AFTER INSERT $note"
	signs updated "AFTER UPDATE OF n $note"
	signs raises "BEFORE INSERT ON item WHEN new.n < 0 BEGIN SELECT RAISE(ABORT, 'no')"
	signs doubles 'AFTER UPDATE OF n ON item BEGIN UPDATE item SET n = 2 * n WHERE id = new.id'
}

sqlite_check() {
	sqlite_signs >found
	diff - found <<-END
		before    .........rrrr.rrrrr....r....
		inserted  ............................
		updated   ............................
		raises    ...........e...ee.e....e....
		doubles   ............................
	END
}

@test "an external table of PostgreSQL" {
	engine_choose postgres
	engine_start
	sql "$table"
	build 'table(external = true)'
	postgres_check
}

@test "a table that Cell made in PostgreSQL" {
	engine_choose postgres
	engine_start
	build table
	postgres_check
}

@test "a table with personal data in PostgreSQL" {
	engine_choose postgres
	engine_start
	cell -q run celldb
	build 'table, security::subject(id)' 'bool has_note; [[security::pii]] const char *note;'
	postgres_check
}

@test "an adopted table of SQLite" {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$table"
	cell -q sqlite adopt shop owner.db
	build table
	sqlite_check
}

@test "a table that Cell made in SQLite" {
	engine_choose sqlite
	engine_start
	build table
	sqlite_check
}
