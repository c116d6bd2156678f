#!/usr/bin/env bats
# postgres::outside_writes: watches see what psql does to a table.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/notes" notes
}

teardown() {
	[ -z "${watcher:-}" ] || kill "$watcher" 2>/dev/null || true
	postgres_stop
	node_stop
}

# build ATTRIBUTES [MEMBER]: ./notes puts one row, and then prints each change
build() {
	cat >notes.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[postgres::table$1]] note {
			[[postgres::key]] uint64_t id;
			const char *text;
			size_t n_bytes; const uint8_t *bytes;
			${2:-}
		};
		int main(void)
		{
			struct cell_call *call = cell_open("notes");
			struct note_change_cursor all = note_watch(call, ${after:-UINT64_MAX});
			int err = note_put(call, &(struct note){ .id = 1, .text = "own" });

			for (const struct note_change *c; !err && (c = note_change_next(&all)); fflush(stdout))
				printf("%s>%s %zu\n", c->before ? c->before->text : "",
				       c->row ? c->row->${shown:-text} : "", c->row ? c->row->n_bytes : 0);
			return cell_exit(call, err ? err : note_change_end(&all));
		}
	C
	cellc --start $flags -o notes notes.c $libs
}

triggers() { sql "SELECT count(*) FROM pg_trigger WHERE NOT tgisinternal"; }

@test "a watch sees each write once, whoever makes it, as long as the table asks for that" {
	build ', postgres::outside_writes'
	./notes >seen 3>&- &
	watcher=$!
	until_so 60 has_lines seen 1
	sql "CREATE ROLE guest; GRANT ALL ON note TO guest"
	sql "SET ROLE guest; INSERT INTO note VALUES (2, 'it''s', '\\x00ff'); UPDATE note SET text = 'new' WHERE id = 1"
	sql "BEGIN; DELETE FROM note; ROLLBACK"
	sql "DELETE FROM note WHERE id = 2"
	sql "TRUNCATE note"
	until_so 60 has_lines seen 5
	[ "$(xargs -d '\n' <seen)" = ">own 0 >it's 2 own>new 0 it's> 0 new> 0" ]

	build ''
	[ "$(triggers)" = 0 ]
	build ', postgres::outside_writes'
	[ "$(triggers)" = 2 ]
	run -1 build ', postgres::outside_writes' 'bool has_pin; [[postgres::encrypted]] const char *pin;'
	[[ $output == *"other programs cannot write the encrypted column 'pin'"* ]]
}

# replay: the first change in the log, or the error
replay() {
	: >seen
	./notes >seen 2>&1 3>&- &
	watcher=$!
	until_so 60 grep -q '^>\|other columns' seen
	kill "$watcher" 2>/dev/null || true
	grep -m1 '^>\|other columns' seen
}

@test "older changes keep a member that was marked or renamed since, or are refused" {
	local after=1 shown=town marked=', postgres::outside_writes, security::subject(id)'
	build ', postgres::outside_writes' 'const char *town;'
	sql "INSERT INTO note VALUES (2, '', '', 'Oslo')"
	build "$marked" '[[security::pii]] const char *town;'
	[ "$(replay)" = '>Oslo 0' ]
	shown=city
	build "$marked" '[[security::pii, postgres::renamed(from = "town")]] const char *city;'
	[ "$(replay)" = '>Oslo 0' ]
	shown=place
	build "$marked" '[[security::pii, postgres::renamed(from = "city")]] const char *place;'
	[[ $(replay) == *'read the table again'* ]]
}
