#!/usr/bin/env bats
# An adopted table has the rules that its struct declares, and a failed build leaves no trace.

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

# source_write MEMBERS [STATEMENT]: a program with the table chore, and with $before, $at and $after
source_write() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		${before:-}
		struct [[${at:-} postgres::table]] chore { $1 };
		${after:-}
		int main(void) { struct cell_call *call = cell_open("shop"); return cell_exit(call, ${2:-0}); }
	C
}

build() {
	source_write "$@"
	cellc --start $flags -o shop shop.c $libs
}

labels() { sql 'SELECT enum_range(NULL::phase)'; }

key='[[postgres::key]] int32_t id;'
phase='[[postgres::enum("phase")]] enum phase phase;'

@test "a failed build adds no label to the owner's enum" {
	sql "CREATE TYPE phase AS ENUM ('todo', 'doing'); CREATE TABLE chore (id int PRIMARY KEY, phase phase NOT NULL)"
	before='enum phase { todo, dong };' run ! build "$key $phase"
	[[ $output == *'with the labels todo, doing'* ]]

	before='enum phase { todo, doing, ended };'
	run ! build "$key $phase int32_t missing;"
	after='[[postgres::query("SELECT nothing FROM chore")]] int ask(struct cell_call *call, int32_t *ret);' \
		run ! build "$key $phase"
	run ! build "$key [[postgres::default(ended)]] $phase"
	[[ $output == *'first run `ALTER TYPE'*ended* ]]
	[ "$(labels)" = '{todo,doing}' ]

	build "$key $phase" 'chore_put(call, &(struct chore){ .phase = ended })'
	./shop
	[ "$(labels)" = '{todo,doing,ended}' ]
}

@test "a failed build adds no label that a query names" {
	before='enum phase { todo };' build "$key $phase"
	before='enum phase { todo, doing, ended };'
	after="[[postgres::query(\"SELECT count(*) FROM chore WHERE phase = 'ended' OR phase = ANY ('{doing}')\", atomic = true)]]
		int ask(struct cell_call *call, int64_t *ret);"
	run ! build "$key $phase" undeclared
	[[ $output == *undeclared* && $output != *postgres::query* ]]
	[ "$(labels)" = '{todo}' ]
	build "$key $phase" 'ask(call, &(int64_t){ 0 })'
	./shop
}

@test "a label that a default needs is added last, and an error after that names it" {
	before='enum phase { todo };' build "$key $phase int32_t n;"
	sql "INSERT INTO chore VALUES (1, 'todo', 0), (2, 'todo', 0)"
	before='enum phase { todo, ended };'
	members="$key [[postgres::default(ended)]] $phase"
	after="[[postgres::query(\"SELECT count(*) FROM chore WHERE phase = phase 'ended'\")]]
		int ask(struct cell_call *call, int64_t *ret);"
	run ! build "$members int32_t n;" undeclared
	[[ $output == *undeclared* && $output != *postgres::query* ]]
	run ! build "$members [[postgres::unique]] int32_t n;"
	[ "$(labels)" = '{todo}' ]

	run ! build "$members [[postgres::check(n > 0 || phase == ended)]] int32_t n;"
	[[ $output == *'keeps the new label ended'* ]]
	before='enum phase { todo, ended, lost };'
	build "$key [[postgres::default(lost)]] $phase int32_t n;" 'ask(call, &(int64_t){ 0 })'
	./shop
	[ "$(sql 'INSERT INTO chore (id, n) VALUES (3, 0) RETURNING phase' | head -n 1)" = lost ]
	before='enum phase { todo, ended, lost, found };'
	build "$key [[postgres::default(found)]] $phase int32_t n;"
}

@test "an index, a reference and a serial that the table lacks are refused" {
	sql 'CREATE TABLE boss (id int PRIMARY KEY); CREATE TABLE chore (id int PRIMARY KEY, boss int NOT NULL)'
	members='[[postgres::key, postgres::serial]] int32_t id; [[postgres::index, postgres::ref("boss")]] int32_t boss;'
	run ! build "$members"
	[[ $output == *"does not number its column 'id'"*'no index on (boss)'*'no foreign key to boss'* ]]

	# The sequence does not belong to the column.
	sql "CREATE SEQUENCE numbers START 7; ALTER TABLE chore ALTER id SET DEFAULT nextval('numbers'),
		ADD FOREIGN KEY (boss) REFERENCES boss; CREATE INDEX ON chore (boss, id); INSERT INTO boss VALUES (0)"
	build "$members" 'chore_insert(call, &(struct chore){ 0 })'
	./shop
	[ "$(sql 'SELECT id FROM chore')" = 7 ]

	sql 'ALTER TABLE chore DROP CONSTRAINT chore_boss_fkey'
	run ! build "$members"
	[[ $output == *'no foreign key to boss'* ]]
}

@test "a command whose link or earlier source fails migrates nothing" {
	sql "CREATE TABLE chore (id int PRIMARY KEY, note text NOT NULL); INSERT INTO chore VALUES (1, 'a')"
	build "$key const char *note;"
	cp shop shop.before
	saved=$(cat .cell/*.lock)
	after='int missing(void);' run ! build "$key const char *note; bool has_x; int32_t x;" 'missing()'
	[ "$(grep -c 'undefined reference' <<<"$output")" = 1 ]
	[ "$(sql 'SELECT to_jsonb(chore) FROM chore')" = '{"id": 1, "note": "a"}' ]
	[ "$(cat .cell/*.lock)" = "$saved" ]

	echo 'int missing(void) { return undeclared; }' >plain.c
	echo 'struct [[cell::message]] first { int32_t n; };' | cat - plain.c >first.c
	run ! cellc --start $flags -o shop plain.c shop.c $libs
	run ! cellc --start $flags -o shop first.c shop.c $libs
	[ "$(sql 'SELECT to_jsonb(chore) FROM chore')" = '{"id": 1, "note": "a"}' ]

	# Standard input can be read only once.
	printf '.globl missing\nmissing:\n' | cellc --start $flags -o shop shop.c -x assembler - -x none $libs
	[ "$(sql 'SELECT to_jsonb(chore) FROM chore')" = '{"x": null, "id": 1, "note": "a"}' ]

	# The link passes and the database refuses: the old program stays.
	cp shop.before shop
	run ! build "$key const char *note; bool has_x; int32_t x; int32_t y;"
	cmp shop shop.before
}

@test "a compile says how to take back what it has changed in an adopted table" {
	sql "CREATE TYPE phase AS ENUM ('todo'); CREATE TABLE chore (id int PRIMARY KEY, phase phase NOT NULL, note text NOT NULL);
		INSERT INTO chore VALUES (1, 'todo', 'a')"
	before='enum phase { todo };' at='cell::message,' build "$key $phase const char *note;"
	before='enum phase { todo, ended };' at='cell::message,' \
		source_write "$key $phase [[postgres::renamed(from = \"note\")]] const char *memo; bool has_x; int32_t x;"
	run -0 cellc --start $flags -c shop.c
	[[ $output == *'even if the rest of the build fails'*'added ended to the type phase'* ]]
	renamed=$(grep -oP "member 'note' again, with \K\S+ = \S+" <<<"$output")
	dropped=$(grep -oP "remove the member 'x', and write \[\[\K[^]]+" <<<"$output")

	before='enum phase { todo };' at="cell::message, $dropped," build "$key $phase $renamed const char *note;"
	./shop
	[ "$(sql 'SELECT to_jsonb(chore) FROM chore')" = '{"id": 1, "note": "a", "phase": "todo"}' ]
	before='enum phase { todo };' at='cell::message,' build "$key $phase const char *note;"
	./shop
}
