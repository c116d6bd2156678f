#!/usr/bin/env bats
# A gossip table goes to another engine.
# shellcheck disable=SC2154 # variables of the helpers

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/replicas"

setup() { replicas_start 0 2; }
teardown() { replicas_stop; }

health_has() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }

# note_build NODE TABLE-ATTRIBUTE [MERGE]
# shellcheck disable=SC2086 # lists of words
note_build() {
	cat >notes.c <<-C
		#include <cell/cell.h>
		struct [[$2]] note { [[${2%%:*}::key]] int64_t id; ${3:+[[db::merge($3)]]} int64_t n; };
		int main(void) { return note_put(cell_open("notes"), &(struct note){ .id = $1 }) != 0; }
	C
	mesh_on "$1" cellc --start $flags -o notes notes.c $libs
	mesh_on "$1" ./notes
}

@test "cell db copy refuses a copy that lags, or may lag" {
	local copy=(copy --force --from celldb --to sqlite notes/note)
	project_enter "$BATS_TEST_TMPDIR/notes" notes
	note_build 1 sqlite::table
	# These two declarations exchange no rows.
	mesh_down 1
	note_build 2 'db::table(replicate = "gossip")' newest
	mesh_down 2
	mesh_again 1
	note_build 1 'db::table(replicate = "gossip")' max
	mesh_again 2
	until_so 60 health_has 1 'gets no rows'
	until_so 60 db_on 1 count sqlite:notes/note
	run -1 db_on 1 "${copy[@]}"
	[[ $output == *"${name[2]} has changes of the gossip table notes/note"* ]]
	run -1 db_on 1 copy --from sqlite --to celldb notes/note
	db_on 2 drop --force notes/note
	db_on 1 "${copy[@]}"
	mesh_down 2
	run -1 db_on 1 "${copy[@]}"
	[[ $output == *"${name[2]} may have changes"* ]]
}
