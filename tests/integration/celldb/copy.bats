#!/usr/bin/env bats
# cell db copy: rows from celldb to PostgreSQL, and back.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	for cell in macro celldb postgres; do
		cell -q run $cell
	done
	project_enter "$dir/project" staff
	build db
}

teardown() {
	postgres_stop
	node_stop
}

# build NAMESPACE [SED]: the program, with its tables there
build() {
	sed "s/db::/$1::/g; ${2:-}" "$CELL_TOP/tests/integration/celldb/move/staff.c" >staff.c
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o staff staff.c $libs
}

# people N: each has a shift, and a boss who comes later
people() {
	seq "$1" | jq -c --argjson n "$1" '{ id: ., name: "p\(.)", boss: (if . < $n then . + 1 else null end),
		pay: null, share: 0.1, big: 0, rank: "CLERK", mark: "AAAAAA==", word: "secret \(.)" }' |
		cell -q db put person
	seq "$1" | jq -c '{ day: "mon", person: ., hours: 8 }' | cell -q db put shift
}

rows() { cell db scan person --json && cell db scan shift --json; }

@test "rows go to PostgreSQL and back as they were, and no serial number comes again" {
	people 5
	cell -q db put person id=2 pay=-1e300 big=18446744073709551615 rank=CHIEF mark=0x00ff0a22 tags='["", "ü\n"]'
	cell -q db put person id=3 pay=0.30000000000000004
	gone=$(./staff)
	cell -q db delete person "$gone"
	rows >before
	build postgres
	[ "$(cell db copy shift person --to postgres --json | jq -c 'map([.name, .rows])')" = '[["person",5],["shift",5]]' ]
	[ "$(sql 'SELECT boss, pay, big, pay IS NULL FROM person WHERE id < 3 ORDER BY id' | xargs)" = '2||0|t 3|-1e+300|18446744073709551615|f' ]
	[ "$(sql "SELECT count(*) FROM person WHERE position('secret' IN word) > 0")" -eq 0 ]
	last=$(./staff)
	[ "$last" -gt "$gone" ]
	sql "DELETE FROM person WHERE name = 'new'"

	cell -q db drop -f shift
	cell -q db drop -f person
	run -3 cell db copy staff/person --to celldb
	[[ $output == *"declares it with db::table"* ]]
	build db
	cell -q db copy person shift --to celldb
	rows | diff before -
	[ "$(./staff)" -gt "$last" ]
}

@test "a copy that was killed is finished by a second run" {
	people 2100
	build postgres
	# The second commit hangs.
	sql "CREATE FUNCTION halt() RETURNS trigger AS 'BEGIN PERFORM pg_sleep(600); END' LANGUAGE plpgsql;
		CREATE TRIGGER halt BEFORE INSERT ON person FOR EACH ROW WHEN (NEW.id = 2100) EXECUTE FUNCTION halt()"
	cell db copy person shift --to postgres 3>&- &
	copy=$!
	sleepers="FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
	until_so 60 prints 1 sql "SELECT count(*) $sleepers"
	kill -9 $copy
	sql "SELECT pg_terminate_backend(pid) $sleepers; DROP TRIGGER halt ON person"
	[ "$(sql 'SELECT count(*) FROM person')" -eq 2048 ]
	run -0 cell db copy person shift --to postgres
	[[ $output == *"person: 2100 rows, equal in both"*"shift: 2100 rows, equal in both" ]]
	[ "$(sql 'SELECT count(*) FROM person WHERE boss = id + 1')" -eq 2099 ]
}

@test "a copy overwrites nothing and loses no column, unless it is told to" {
	people 3
	run -2 cell db copy person
	[[ $output == *"--to postgres, "*"or --to celldb"* ]]
	run -3 cell db copy person --to postgres
	[[ $output == *"declares it with postgres::table"* ]]
	build postgres '/float share/d'
	run -1 cell db copy person --to postgres
	[[ $output == *"person in postgres has no column 'share'"* ]]
	build postgres 's/float share/[[postgres::default(0)]] &/'
	run -1 cell db copy shift --to postgres
	[[ $output == *"no person has id 1"* ]]
	cell -q db copy person shift --to postgres
	./staff
	sql 'UPDATE shift SET hours = 9'
	run -7 cell db copy person shift --to postgres
	[[ $output == *"person in postgres has 1 row that celldb does not have, such as id "* ]]
	[ "$(sql 'SELECT sum(hours) FROM shift')" -eq 27 ]
	cell -q db copy person shift --to postgres --force
	[ "$(sql 'SELECT sum(hours), (SELECT count(*) FROM person) FROM shift')" = '24|3' ]
}

@test "a copy fails if a trigger of the target changes a row" {
	people 2
	build postgres
	sql 'CREATE FUNCTION cap() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.hours := 7; RETURN NEW; END $$;
		CREATE TRIGGER cap BEFORE INSERT ON shift FOR EACH ROW EXECUTE FUNCTION cap()'
	run ! cell db copy shift person --to postgres
	[[ $output == *'trigger'* && $output == *'such as day mon, person 1'* ]]
}
